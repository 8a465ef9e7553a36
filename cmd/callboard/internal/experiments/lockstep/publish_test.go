//go:build unix

package lockstep

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/subscribe/protocol"
)

// notified takes a step, and returns its notifications.
func (p peer) notified(t *testing.T) (all []string) {
	t.Helper()
	p.say(`quiet {"op":"step"}`)
	for m := p.read(); m["op"] != protocol.OpStepped; m = p.read() {
		if m["closed"] != nil {
			t.Fatal(m)
		}
		if m["op"] == protocol.OpNotify {
			all = append(all, fmt.Sprint(m["seq"], " ", m["robot"], " ", m["time"]))
		}
	}
	return all
}

func TestPublishedReadingsComeWithTheNextStep(t *testing.T) {
	p := dial(t, startLockstep(t).endpoint.url)
	p.say(hello)
	p.say(subscription("open", "custom.open")) // no robot can match it yet
	p.notified(t)
	p.say(publication("door", "custom", `{"open":true}`))
	if answer := p.say(publication("door", "custom", `{"open":true}`)); !strings.Contains(answer, `"ok":true`) {
		t.Errorf("a duplicate got %s", answer)
	}
	p.say(`quiet {"op":"publish","robot":"r0","interface":"custom","reading":{"open":true}}`)
	p.say(`quiet {"op":"publish","robot":"slow","interface":"custom","time":0.15,"reading":{"open":true}}`)
	if diff := cmp.Diff([]string{"1 door 0.2", "2 r0 0.2", "3 slow 0.15"}, p.notified(t)); diff != "" {
		t.Error(diff)
	}
	if again := p.notified(t); again != nil {
		t.Errorf("the next step has %q", again)
	}
	if answer := p.say(`{"op":"list","id":"l","what":"robots"}`); !strings.Contains(answer, `"published":true,"readings":0,"robot":"door"`) {
		t.Errorf("the door is not listed as published: %s", answer)
	}
}

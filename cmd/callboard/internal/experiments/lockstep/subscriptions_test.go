//go:build unix

package lockstep

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

func expectAnswer(t *testing.T, p peer, message, want string) {
	t.Helper()
	if got := p.say(message); !strings.Contains(got, want) {
		t.Errorf("%.100s: got %s, want %q", message, got, want)
	}
}

// withRoomForOne connects to a run in which a client can afford a condition only once.
func withRoomForOne(t *testing.T, condition string) peer {
	program, problem := must(subscribe.New(subscribe.Config{})).Compile(protocol.Subscription{ID: "a", Condition: condition})
	if problem != nil {
		t.Fatal(problem)
	}
	p := dial(t, startLockstepWith(t, Config{Matching: subscribe.Config{ClientLoad: program.Load()}}).endpoint.url)
	p.say(hello)
	return p
}

func TestSubscriptionThatNoRobotMatchesCounts(t *testing.T) {
	const condition = "laser.min < 1"
	p := withRoomForOne(t, condition)
	expectAnswer(t, p, subscription("a", condition), `"robots":0`)
	expectAnswer(t, p, subscription("b", condition), "too_costly")
	p.say(`{"op":"unsubscribe","id":"a"}`)
	expectAnswer(t, p, subscription("b", condition), `"robots":0`)
}

func TestUsedIDIsRefusedBeforeCost(t *testing.T) {
	p := withRoomForOne(t, "position.x < 1")
	p.say(subscription("a", "position.x < 1"))
	expectAnswer(t, p, subscription("a", "sin(position.x) < cos(position.y)"), "is in use")
}

func TestHelloKeepsTheLimitOfArguments(t *testing.T) {
	var listed []string
	for i := range subscribe.MaxArguments + 1 {
		listed = append(listed, fmt.Sprintf(`{"id":"s%d","condition":"fleet_max(position.x + %[1]d) > 1"}`, i))
	}
	p := dial(t, startLockstepWith(t, Config{}).endpoint.url)
	p.say(`{"op":"hello","subscriptions":[` + strings.Join(listed, ",") + `]}`)
	var refused []string
	for range listed {
		if answer := p.say(""); strings.Contains(answer, "too_costly") {
			refused = append(refused, answer)
		}
	}
	last := fmt.Sprintf(`"id":"s%d"`, subscribe.MaxArguments)
	if len(refused) != 1 || !strings.Contains(refused[0], last) {
		t.Errorf("refused %q, want only the last", refused)
	}
}

func TestPublishedFieldGetsNoWarning(t *testing.T) {
	_, p := attached(t)
	p.say(publication("door", "custom", `{"open":true}`))
	expectAnswer(t, p, subscription("a", "custom.open && custom.locked"), "nobody has published custom.locked yet")
}

func TestHelloAsksForBlindness(t *testing.T) {
	p := dial(t, startLockstep(t).endpoint.url)
	p.say(`{"op":"hello","blind":true,"subscriptions":[{"id":"sees","condition":"position.stall"}]}`)
	p.say("")
	p.say(subscription("later", "position.stall"))
	var got []string
	for range 2 {
		p.say(`quiet {"op":"step"}`)
		for m := p.read(); m["op"] != protocol.OpStepped; m = p.read() {
			if m["closed"] != nil {
				t.Fatal(m)
			}
			if m["op"] == protocol.OpBlind {
				got = append(got, fmt.Sprint(m["ids"], m["causes"]))
			}
		}
	}
	if diff := cmp.Diff([]string{"[sees] []"}, got); diff != "" {
		t.Error(diff)
	}
}

// A subscription is installed once a robot can match it, when no message of its client is at hand.
func TestLateInstallFindsItsClient(t *testing.T) {
	c, stepping := attached(t)
	other := dial(t, c.endpoint.url)
	other.say(hello)
	stepping.say(subscription("door", `robot == "door"`))
	other.say(subscription("gate", `robot == "gate"`))
	stepping.say(publication("door", "custom", `{"open":true}`))
	stepping.say(publication("gate", "custom", `{"open":true}`))
	if diff := cmp.Diff([]string{"1 door 0.1"}, stepping.notified(t)); diff != "" {
		t.Error(diff)
	}
	m := other.read()
	for m["op"] != protocol.OpNotify && m["closed"] == nil {
		m = other.read()
	}
	if m["robot"] != "gate" {
		t.Errorf("the other client got %v", m)
	}
}

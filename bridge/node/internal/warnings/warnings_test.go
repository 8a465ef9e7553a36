package warnings

import (
	"strings"
	"testing"

	"callboard/bridge/node/internal/peers/peerstest"
	"callboard/subscribe/protocol"
)

func TestWarningEndsWithItsSubscription(t *testing.T) {
	local, matcher := peerstest.Robots(t)
	program, problem := matcher.CompileFor(protocol.Subscription{ID: "a", Condition: "laser.bearing > 90"}, nil)
	if problem != nil {
		t.Fatal(problem)
	}
	warner := New(Config{Robots: local})
	var client Client
	warner.Put(&client, "a", program)
	for _, isWarned := range []bool{true, false} {
		answer := &protocol.Subscribed{ID: "a"}
		warner.Add(&client, answer)
		if strings.Contains(answer.Warning, "deg(90)") != isWarned {
			t.Errorf("the warning is %q; one is expected: %v", answer.Warning, isWarned)
		}
		client.Remove("a")
	}
}

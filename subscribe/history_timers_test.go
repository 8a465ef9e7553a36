package subscribe

import (
	"testing"

	"callboard/subscribe/protocol"
)

// timedRobot returns a robot at a new broker, whose keys 1, 2 and so on belong to some owners.
func timedRobot(t *testing.T, lost []TimerID, owners ...string) *robot {
	m := newMatcher(t)
	for i := range owners {
		install(t, m, Key(i+1), protocol.Subscription{Condition: "elapsed(position.x < 1) > 6"}, protocol.Subscription{Condition: "once(position.x < 1)"})
	}
	r := newRobot(m, "r0")
	r.KeepTimers(TimersConfig{OwnerOf: func(key Key) string { return owners[key-1] }, Begun: func() {}})
	r.ExpectTimers(lost)
	r.drive(10, 100, 2)
	return r
}

func TestOnlyALostTimerHasAGap(t *testing.T) {
	first := timedRobot(t, nil, "ada")
	second := timedRobot(t, first.Timers(), "bob") // ada is unreachable meanwhile
	third := timedRobot(t, second.Timers(), "eve", "ada")
	for _, h := range third.eval.histories {
		wantsGap := h.entry.key == 2 && h.entry.sub.Spec.ID == "a"
		if hasGap := h.invalidSample() == interruptedWindow; hasGap != wantsGap {
			t.Errorf("%s of key %d has a gap: %v", h.entry.sub.Spec.Condition, h.entry.key, hasGap)
		}
	}
	if timers := third.Timers(); len(third.eval.histories) != 4 || len(timers) != 3 {
		t.Errorf("%d histories leave the timers %v; want 4, and one timer for each owner", len(third.eval.histories), timers)
	}
}

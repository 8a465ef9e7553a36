package sendqueue

import (
	"strings"
	"testing"
	"time"

	"callboard/bridge/overlay/api"
)

// takeAll returns what a queue sends until it is empty or paused.
func takeAll(t *testing.T, q *Queue, now time.Duration) string {
	var words []string
	for !q.IsEmpty() && q.Wait(now) == 0 {
		for _, m := range take(t, q, 1).Messages {
			words = append(words, describe(m)...)
		}
	}
	return strings.Join(words, ", ")
}

func TestPause(t *testing.T) {
	call := func(mark string, to api.BrokerID) api.Message {
		return &api.RoutedMessage{From: "b1", To: to, Body: &api.Call{Body: []byte(mark + "{}")}}
	}
	q := New(Config{Size: sizeOf})
	expect := func(now time.Duration, want string, added ...api.Message) {
		t.Helper()
		q.Add(added, now)
		if got := takeAll(t, q, now); got != want {
			t.Errorf("at %v: got %q, want %q", now, got, want)
		}
	}
	q.Add([]api.Message{replay("a", 1, 2)}, 0)
	expect(time.Second, "Call, Call", call(PauseMark, "b2"), call(PauseMark, "b3"))
	expect(time.Second, "alarm#1, alarm#2, alarm#3", replay("alarm", 1, 3))
	expect(2*time.Second, "Call", call(ResumeMark, "b2"))
	expect(2*time.Second, "Call, a#1, a#2", call(ResumeMark, "b3"))

	q.Add([]api.Message{replay("a", 3, 3)}, 9*time.Second)
	expect(10*time.Second, "Call", call(PauseMark, "b2"))
	expect(11*time.Second, "Call", call(PauseMark, "b3"))
	expect(10*time.Second+maxPause, "a#3")

	expect(20*time.Second, "Call", replay("a", 4, 4), call(PauseMark, "b2"))
	expect(20*time.Second, "Call, a#4", call(CommandMark, "b2"))
	expect(21*time.Second, "Call, a#5", replay("a", 5, 5), call(PauseMark, "b2"))
}

func TestPausesTakeATenthOfTheTime(t *testing.T) {
	const tick = 100 * time.Millisecond
	const length = 10 * time.Minute
	q := New(Config{Size: sizeOf})
	q.Add([]api.Message{replay("a", 1, 1)}, 0)
	var paused time.Duration
	for now := time.Second; now < length; now += tick {
		q.Add([]api.Message{routed(&api.Call{Body: []byte(PauseMark)})}, now)
		take(t, q, 1)
		if q.Wait(now) > 0 {
			paused += tick
		}
		q.credit = maxCredit // the reading stays
	}
	if paused == 0 || paused > (length+maxPauseDebt)/pauseCost+maxPause {
		t.Errorf("the link was paused for %v of %v", paused, length)
	}
}

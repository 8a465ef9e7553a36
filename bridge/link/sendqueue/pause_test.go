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
	expect(0, "Call, Call, a#1", replay("a", 1, 3), call(PauseMark, "b2"), call(PauseMark, "b3"))
	expect(time.Second, "alarm#1", scan("r0", 1, "alarm"))
	expect(time.Second, "Call", call(ResumeMark, "b2"))
	expect(time.Second, "Call, a#2, a#3", call(ResumeMark, "b3"))

	expect(10*time.Second, "Call, a#4", replay("a", 4, 5), call(PauseMark, "b2"))
	expect(11*time.Second, "Call", call(PauseMark, "b3"))
	expect(10*time.Second+maxPause, "a#5")
}

package robots

import (
	"testing"
	"time"

	"callboard/bridge/robots/backlog"
)

func TestOnlyReadingsThatStillWaitAreBehind(t *testing.T) {
	const half = time.Second / 2
	blocked := []time.Duration{half, 2 * half, 3 * half, 0}
	for name, c := range map[string]struct {
		waits           []time.Duration
		isInSink        bool
		isPaused        bool
		isWaitingReplay bool
		want            string // a letter for each sample; B: behind
	}{
		"one stall":           {waits: []time.Duration{0, 9 * half, 0, 0}, want: "...."},
		"a short backlog":     {waits: []time.Duration{half, half, half}, want: "..."},
		"a lasting backlog":   {waits: []time.Duration{3 * half, 2 * half, half, 0}, want: ".BB."},
		"a blocked sink":      {waits: blocked, isInSink: true, want: ".BB."},
		"a paused simulation": {waits: blocked, isInSink: true, isPaused: true, want: "...."},
		"a replay that waits": {waits: blocked, isInSink: true, isWaitingReplay: true, want: "...."},
	} {
		s := new(session)
		s.waits.Store(c.isWaitingReplay)
		now := time.Minute
		got := ""
		for _, wait := range c.waits {
			now += backlog.Period
			if !c.isPaused {
				s.backlog.postedAt.Store(int64(now))
			}
			if c.isInSink {
				s.reviewBacklog(now, 0, wait)
			} else {
				s.reviewBacklog(now, wait, 0)
			}
			if s.backlog.isBehind.Load() {
				got += "B"
			} else {
				got += "."
			}
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

package brokerfeed

import (
	"context"
	"strings"
	"testing"
	"time"

	"callboard/bridge/rigtest"
	"callboard/player/run"
)

func TestRecorderWarnsOfReadingsThatAreStillInFlight(t *testing.T) {
	for kbit, want := range map[int]bool{20: true, 10_000: false} {
		rigtest.Simulate(t, func(t *testing.T) {
			r := rigtest.Of(t)
			row := r.Row(r.Player(&rigtest.Robot{Lasers: 8}).Table("r0"), "")
			row[1].AwaitRobots(1)
			row[0].Cable.SetPath(row[1].Cable, rigtest.Path{Kbit: kbit})
			log := r.NewLog("recorder")
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()
			_ = Source(r.Client(row[1]), Subscriptions("run.log", nil, nil), log.Logger())(ctx, func(*run.Record) {}) // it ends with ctx
			if got := strings.Contains(log.String(), "lacks the last readings"); got != want {
				t.Errorf("at %d kbit/s, the log is %q", kbit, log)
			}
		})
	}
}

func TestRecorderWarnsOfALinkThatStallsAtTheEnd(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := rigtest.Of(t)
		row := r.Row(r.Player(&rigtest.Robot{Lasers: 8}).Table("r0"), "")
		row[1].AwaitRobots(1)
		time.AfterFunc(5*time.Second, func() { row[0].Cable.SetPath(row[1].Cable, rigtest.Path{Kbit: 1}) })
		log := r.NewLog("recorder")
		ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
		defer cancel()
		_ = Source(r.Client(row[1]), Subscriptions("run.log", nil, nil), log.Logger())(ctx, func(*run.Record) {}) // it ends with ctx
		if !strings.Contains(log.String(), "lacks the last readings") {
			t.Errorf("the log is %q", log)
		}
	})
}

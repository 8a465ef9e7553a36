package brokerfeed

import (
	"context"
	"strings"
	"testing"
	"time"

	"callboard/bridge/rigtest"
	"callboard/player/run"
)

func TestRecorderWarnsOfAMistypedRobotBesideOthers(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := rigtest.Of(t)
		broker := r.Broker("b0", r.Player(&rigtest.Robot{}).Table("r0"))
		broker.AwaitRobots(1)
		log := r.NewLog("recorder")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		feed := NewFeed(r.Client(broker), Subscriptions("run.log", []string{"r0", "rl", "r*"}, nil), log.Logger())
		_ = feed.Run(ctx, func(*run.Record) {}) // it ends with ctx
		feed.Wait()
		if got := log.String(); strings.Count(got, "pattern=") != 1 || !strings.Contains(got, "pattern=rl") {
			t.Errorf("the log is %q, want one warning of rl", got)
		}
	})
}

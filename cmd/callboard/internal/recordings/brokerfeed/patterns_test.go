package brokerfeed

import (
	"context"
	"strings"
	"testing"
	"time"

	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
)

func TestRecorderWarnsOfAMistypedRobotBesideOthers(t *testing.T) {
	for _, linkDelay := range []time.Duration{0, 2500 * time.Millisecond} {
		rig.Simulate(t, func(t *testing.T) {
			r := rig.Of(t)
			row := r.Row(r.Player(&rig.Robot{}).Table("near"), r.Player(&rig.Robot{}).Table("far"))
			row[0].AwaitRobots(2)
			time.Sleep(3 * time.Second) // until the registry has both robots
			row[1].Cable.SetPath(row[0].Cable, memnet.Path{Delay: linkDelay})
			time.AfterFunc(3*time.Second, func() { row[1].Cable.SetPath(row[0].Cable, memnet.Path{}) })
			publisher := r.Client(row[0])
			time.AfterFunc(8*time.Second, func() {
				r.Must(publisher.Publish(t.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": true}}))
			})
			log := r.NewLog("recorder")
			ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
			defer cancel()
			feed := NewFeed(r.Client(row[0]), Subscriptions("run.log", []string{"n*", "typo", "far", "door"}, nil), log.Logger())
			_ = feed.RunUntil(ctx, context.WithoutCancel(ctx), func(*recording.Record) {}) // it ends with ctx
			if got := log.String(); strings.Count(got, "pattern=") != 1 || !strings.Contains(got, "pattern=typo") {
				t.Errorf("with a delay of %v, the log is %q, want one warning of typo", linkDelay, got)
			}
		})
	}
}

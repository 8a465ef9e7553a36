package subscribe_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

// Robot b drives for 1 s, and reports that it has stopped. What it does then decides when robot a misses it.
func TestNeighbourAtRest(t *testing.T) {
	const never = math.MaxFloat64
	commandAt := func(when float64, commands ...bool) func(*tickWorld, float64) {
		return func(w *tickWorld, now float64) {
			for _, motion := range commands {
				if now == when {
					w.sessions[1].Commanded(motion)
				}
			}
		}
	}
	for name, c := range map[string]struct {
		published bool
		then      func(w *tickWorld, now float64)
		missedAt  float64 // s, give or take 0.3
	}{
		"quiet":                 {false, commandAt(never), never},
		"told to stop":          {false, commandAt(3, false), never},
		"commanded":             {false, commandAt(3, true), 4},
		"commanded and stopped": {false, commandAt(3, true, false), 4},
		"published":             {true, commandAt(never), 1.1}, // it is not parked, so its next pose is due
		"frozen":                {false, func(w *tickWorld, _ float64) { w.send(1, 0, 1, 5) }, 2},
		"lagging":               {false, func(w *tickWorld, now float64) { w.send(1, 0, (1+now)/2, 5+now/10) }, 3.2},
		"NaN":                   {false, func(w *tickWorld, now float64) { w.send(1, 0, now, math.NaN()) }, 1.1},
		"streams at rest": {false, func(w *tickWorld, now float64) {
			if now <= 2 {
				w.send(1, 0, now, 5)
			}
		}, 2.1},
		"commanded and reporting": {false, func(w *tickWorld, now float64) {
			w.sessions[1].Commanded(true)
			w.send(1, 0, now, 5)
		}, never},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTickWorld(t, 2, proximity.Config{}, true)
			w.install(protocol.Subscription{Condition: "nearest.distance < 1"})
			base := annotated(tickDevices[0], player.Annotation{Published: c.published})
			missedAt := never
			for step := range 60 {
				now := float64(step) / 10
				w.now = time.Duration(step) * 100 * time.Millisecond
				w.send(0, 0, now, 0)
				if now <= 1 {
					pose := odometry(4+now, 0, 0)
					if now < 1 {
						pose.Vel.Px = 1
					}
					w.sessions[1].Arrive(player.Reading{Device: base, Subtype: 1, Time: now, Payload: pose})
				} else {
					c.then(w, now)
				}
				w.offline.Settle()
				if slices.Contains(w.sessions[0].UnplacedRobots(), "b") {
					missedAt = min(missedAt, now)
				} else if missedAt != never {
					t.Fatalf("b is placed again at %v s", now)
				}
			}
			if math.Abs(missedAt-c.missedAt) > 0.3 {
				t.Errorf("b is missed from %v s, want %v s", missedAt, c.missedAt)
			}
		})
	}
}

func TestLostPoseEndsState(t *testing.T) {
	base := sensor(player.InterfacePosition2D, 0)
	p := newProbe(t, []*player.Device{base},
		protocol.Subscription{Condition: `inside("dock")`, Trigger: protocol.TriggerChange}, protocol.Subscription{Condition: `!inside("dock")`})
	for i, pending := range []bool{false, true, true, false} {
		p.send(annotated(base, player.Annotation{Source: player.SourceLocalize, Pinned: true, Pending: pending}), float64(i), odometry(3, 4, 0))
	}
	p.expect("a position2d:0 0 true", "a position2d:0 1 false", "a position2d:0 3 true")
}

func TestOdometryJumps(t *testing.T) {
	base := sensor(player.InterfacePosition2D, 0)
	p := newProbe(t, []*player.Device{base})
	p.send(base, 1, odometry(0, 0, 0))
	p.send(base, 9, odometry(10, 0, 0))
	p.send(base, 9.1, &iface.Position2DData{Pos: iface.Pose2D{Px: 12}, Vel: iface.Pose2D{Px: 20}})
	p.ExpectJump()
	p.send(base, 9.2, odometry(50, 0, 0))
	p.send(base, 9.3, odometry(47, 0, 0))
	p.send(base, 0, odometry(0, 0, 0))
	if got := p.Jumps(); got.Count != 1 || got.Distance != 3 || got.Time != 9.3 {
		t.Errorf("got %+v, want only the 3 m at 9.3 s", got)
	}
}

package faulttest

import (
	"fmt"
	"testing"
	"time"

	"callboard/bridge/internal/rig"
)

func TestStoredFaultLimitsFirstCommandAfterTakeover(t *testing.T) {
	faults := map[string]func(*rig.Player, *rig.Robot){
		"missing": func(server *rig.Player, robot *rig.Robot) {
			server.Stop()
			robot.Lasers = 1
			server.Start()
		},
		"stale": func(_ *rig.Player, robot *rig.Robot) { robot.DelayLastLaser(2 * time.Second) },
	}
	for cause, begin := range faults {
		for phase := time.Duration(0); phase < rig.Period; phase += rig.Period / 2 {
			eachInterruption(t, fmt.Sprint(cause, " ", phase), "takeover", func(s *site) {
				robot := &rig.Robot{Lasers: 2}
				server := s.Player(robot)
				s.start(server.Table("r0") + limitWhen(nearWall))
				begin(server, robot)
				s.awaitRule(cause)
				active := s.pair.AwaitSync()
				s.pair.Sides[1-active].Stop()
				s.pair.Sides[1-active].Start()
				s.pair.AwaitSync()
				client := s.Client(s.pair.Sides[active], s.pair.Sides[1-active])
				time.Sleep(2*time.Second + phase)
				s.pair.Sides[active].Kill()
				for range 100 {
					_ = rig.Drive(client, "r0", 0.5, time.Second) // refused during the takeover
					time.Sleep(2 * time.Millisecond)
				}
				s.Must(rig.Drive(client, "r0", 0.5, time.Second))
				if robot.HasMoved() {
					s.Errorf("the robot drove %.3f m", robot.X())
				}
			})
		}
	}
}

package mainjob

import (
	"context"
	"testing"
	"time"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
)

func TestStandingRobotWithAStalledLinkIsUnplaced(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		other := &rig.Robot{}
		other.Place(3)
		server := r.Player(other)
		b := r.Broker("b", r.Player(&rig.Robot{}).Table("r0")+server.Table("r1"))
		b.AwaitRobots(2)
		o := observe(t, b, "nearest.distance > 2")
		time.Sleep(5 * time.Second)
		server.Cable.Stall()
		time.Sleep(200 * time.Millisecond)
		if matches, blindFor := o.drain(); len(matches) < 40 || blindFor != nil {
			t.Fatalf("before the stall: %d matches, blind for %q", len(matches), blindFor)
		}
		other.Place(0.6)
		time.Sleep(3800 * time.Millisecond)
		if matches, blindFor := o.drain(); len(matches) > 0 || blindFor == nil {
			t.Errorf("%d matches, blind for %q", len(matches), blindFor)
		}
	})
}

func TestBaseThatReportsOnlyChangesParks(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		other := brokertest.NewPuppets(t, "r1")
		b := r.Broker("b", r.Player(&rig.Robot{}).Table("r0")+rig.PlayerTable(other.Player.Address, "r1"))
		b.AwaitRobots(2)
		o := observe(t, b, "nearest.distance > 2")
		r.Go(func(context.Context) error {
			for step := range 32 { // it drives from 6 m to 3 m, and reports its stop twice
				pose := &iface.Position2DData{Pos: iface.Pose2D{Px: 3}}
				if step < 30 {
					pose = &iface.Position2DData{Pos: iface.Pose2D{Px: 6 - float64(step)/10}, Vel: iface.Pose2D{Px: -1}}
				}
				other.Pub.Publish(player.Addr{Interf: player.InterfacePosition2D}, 1, float64(time.Now().UnixMicro())/1e6, pose)
				time.Sleep(100 * time.Millisecond)
			}
			return nil
		})
		time.Sleep(3 * time.Second)
		o.drain()
		time.Sleep(10 * time.Second)
		if matches, blindFor := o.drain(); len(matches) < 95 || blindFor != nil {
			t.Errorf("%d matches, blind for %q", len(matches), blindFor)
		}
	})
}

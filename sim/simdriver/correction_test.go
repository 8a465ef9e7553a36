package simdriver

import (
	"net"
	"sync"
	"testing"

	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/player/server"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// corrector is a Handler that applies the latest correction to each reading.
type corrector struct {
	listener
	annotation player.Annotation
	changes    int
	pose       player.Transform
	stalled    bool
}

func (c *corrector) Up(d []client.Device) { c.annotation = d[0].Annotation; c.up <- d }
func (c *corrector) Changed(d client.Device) {
	if d.Annotation.Trial == c.annotation.Trial {
		c.changes++
	}
	c.annotation = d.Annotation
}

func (c *corrector) Message(_ player.Header, payload any) {
	p := payload.(*iface.Position2DData)
	c.pose = c.annotation.Correction.Apply(player.Transform{X: p.Pos.Px, Y: p.Pos.Py, Yaw: p.Pos.Pa})
	c.stalled = c.stalled || p.Stall != 0
}

func TestCorrectionGivesTheTruePose(t *testing.T) {
	for _, robot := range []string{"exact", "drifting", "gps"} {
		t.Run(robot, func(t *testing.T) { testCorrection(t, robot) })
	}
}

func testCorrection(t *testing.T, robot string) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, name := t.Context(), iface.CString(robot)
	s, err := New(Config{World: load(t, "correction.world")})
	check(err)
	s.pause(true)
	drivers, err := s.Drivers([]string{robot})
	check(err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	srv, err := server.New(server.Config{Listener: l, Drivers: append(drivers, s.World()), Clock: s.Clock})
	check(err)
	got := &corrector{listener: listener{up: make(chan []client.Device, 1)}}
	c, err := client.New(client.Config{Address: l.Addr().String(), Annotations: true, Handler: got})
	check(err)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { srv.Run(ctx) })
	running.Go(func() { s.Run(ctx) })
	running.Go(func() { c.Run(ctx) })
	if a := (<-got.up)[0].Annotation; a.Source != player.SourceSimulation || a.Pending || (a.Correction.Y == 4) == (robot == "gps") {
		t.Fatalf("the annotation at Up is %+v", a)
	}

	after := func(action error, steps int) {
		t.Helper()
		check(action)
		for range steps {
			check(c.Request(ctx, worldDevice, iface.ReqSimulationSetProperty, &iface.SimulationPropertyReq{Name: name, Prop: iface.CString("step"), Value: []byte{1, 0, 0, 0}}, nil))
			truth := &iface.SimulationPose2DReq{Name: name}
			check(c.Request(ctx, worldDevice, iface.ReqSimulationGetPose2D, truth, truth))
			want := player.Transform{X: truth.Pose.Px, Y: truth.Pose.Py, Yaw: truth.Pose.Pa}
			if robot != "gps" && !cmp.Equal(got.pose, want, cmpopts.EquateApprox(0, 1e-11)) {
				t.Fatalf("the pose is %v, want %v", got.pose, want)
			}
		}
	}
	drive := func(turn float64) error {
		return c.Send(ctx, positionDevice, iface.CmdPosition2DVel, &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: 1, Pa: turn}})
	}
	after(drive(0), 10)
	if (got.changes > 0) != (robot == "drifting") {
		t.Errorf("%d corrections on a straight line", got.changes)
	}
	after(drive(0.2), 20)
	after(c.Request(ctx, worldDevice, iface.ReqSimulationSetPose2D, &iface.SimulationPose2DReq{Name: name, Pose: iface.Pose2D{Px: 1, Pa: 3.1}}, nil), 5)
	after(c.Request(ctx, positionDevice, iface.ReqPosition2DSetOdom, &iface.Position2DSetOdomReq{Pose: iface.Pose2D{Py: 9, Pa: -2}}, nil), 2)
	after(c.Request(ctx, positionDevice, iface.ReqPosition2DResetOdom, nil, nil), 2)
	after(c.Send(ctx, worldDevice, iface.CmdSimulationReset, nil), 2)
	if got.annotation.Trial != 1 {
		t.Errorf("after one reset, the trial is %d", got.annotation.Trial)
	}
	if !got.stalled || (got.changes == 0) != (robot == "gps") {
		t.Errorf("stalled %t, %d corrections", got.stalled, got.changes)
	}
}

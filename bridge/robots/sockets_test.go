package robots_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"testing"

	"callboard/bridge/robots"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

func background(t *testing.T, run func(context.Context) error) {
	var running sync.WaitGroup
	running.Go(func() {
		if err := run(t.Context()); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(running.Wait)
}

// overTCP serves drivers on a loopback port.
func overTCP(t *testing.T, robot string, drivers ...server.Driver) robots.Server {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s, err := server.New(server.Config{Listener: l, Drivers: drivers})
	if err != nil {
		t.Fatal(err)
	}
	background(t, s.Run)
	return robots.Server{Address: l.Addr().String(), Robot: robot, Dial: func(ctx context.Context, address string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}}
}

func command(t *testing.T, r *robots.Robots, robot, name string, args ...any) any {
	t.Helper()
	result, err := r.Command(t.Context(), protocol.Command{Robot: robot, Name: name, Args: args, TTL: patience.Seconds()})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// A driver such as p2os ignores the goto, so the last velocity it gets must be zero.
func TestZeroVelocityPrecedesGoto(t *testing.T) {
	b := &base{}
	r, _ := start(t, &base{}, overTCP(t, "r0", b))
	for _, args := range [][]any{{1.0, 0.0, 0.0, 600.0}, {1.0}} {
		command(t, r, "r0", "velocity", args...)
		command(t, r, "r0", "goto", 0.0, 0.0, 0.0)
		if diff := cmp.Diff([]string{goes, stops, "CMD 2 of position2d:0: {0 0 0} 1"}, b.heard(t, 3)); diff != "" {
			t.Error(diff)
		}
	}
}

func openField(t *testing.T, names []string) *sim.World {
	var text []byte
	for i, name := range names {
		text = fmt.Appendf(text, "position ( name %q pose [ 0 %d 0 0 ] )\n", name, 5*i)
	}
	file, problems := worldfile.Load(func(string) ([]byte, error) { return text, nil }, "field.world")
	if file == nil {
		t.Fatal(problems.First())
	}
	w, err := sim.New(sim.Config{World: file})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// Each robot and the simulation have their own socket. Every run must end exactly as
// a world does that is stepped directly.
func TestStepNeverOvertakesCommand(t *testing.T) {
	for run := range 4 {
		t.Run(fmt.Sprint(run), stepInLockstep)
	}
}

func stepInLockstep(t *testing.T) {
	names := []string{"a", "b", "c"}
	s, err := simdriver.New(simdriver.Config{World: openField(t, names), Paused: true})
	if err != nil {
		t.Fatal(err)
	}
	direct, at := openField(t, names), &robots.Simulation{Address: overTCP(t, "", s.World()).Address}
	var servers []robots.Server
	for i, name := range names {
		drivers, err := s.Drivers([]string{name})
		if err != nil {
			t.Fatal(err)
		}
		servers = append(servers, overTCP(t, name, drivers...))
		servers[i].Simulation = at
		direct.Find(name).Subscribe()
	}
	background(t, s.Run)
	r, _ := start(t, &base{}, servers...)
	random := rand.New(rand.NewPCG(1, 2))
	for range 1250 {
		for _, name := range names {
			vx, vyaw := random.Float64()-0.5, random.Float64()-0.5
			command(t, r, name, "velocity", vx, 0.0, vyaw)
			direct.Find(name).Position().SetVelocity(vx, 0, vyaw)
		}
		command(t, r, "a", "step")
		direct.Step()
	}
	for _, name := range names {
		p := direct.Find(name).Pose()
		if diff := cmp.Diff(map[string]float64{"x": p.X, "y": p.Y, "yaw": p.A}, command(t, r, name, "get_pose")); diff != "" || p.X == 0 {
			t.Errorf("%s should end at %v: %s", name, p, diff)
		}
	}
}

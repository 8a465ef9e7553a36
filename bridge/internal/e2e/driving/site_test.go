package driving

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/sim/simdriver"
	"callboard/sim/simtest"
)

const (
	atOnce    = 100 * time.Millisecond
	leaseTime = 3500 * time.Millisecond
)

// program is a client on a host of its own.
type program struct {
	*callboard.Client
	host *rig.Host
	rig  *rig.Rig

	mu            sync.Mutex
	interruptions []string // robot and reason
}

func start(r *rig.Rig, c callboard.Config, brokers ...*rig.Broker) *program {
	r.Helper()
	p := &program{host: r.NewHost(), rig: r}
	for _, b := range brokers {
		c.Brokers = append(c.Brokers, b.WebSocketURL())
	}
	c.Logger = r.NewLog("program").Logger()
	c.Handle = p.handle
	var err error
	p.Client, err = p.host.Connect(r.Context(), c)
	r.Must(err)
	r.Cleanup(p.Close)
	return p
}

func (p *program) handle(e callboard.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i, is := e.(*callboard.Interrupted); is {
		p.interruptions = append(p.interruptions, i.Robot+": "+i.Reason)
	}
}

func (p *program) do(c callboard.Command) json.RawMessage {
	p.rig.Helper()
	result, err := p.Command(p.rig.Context(), c)
	p.rig.Must(err)
	return result
}

func (p *program) send(robot, name string, args ...any) json.RawMessage {
	p.rig.Helper()
	return p.do(callboard.Command{Robot: robot, Name: name, Args: args})
}

func (p *program) kill() { p.host.Cable.Crash() }

// wantTold checks the interruptions since the last call, each by a part of its text.
func (p *program) wantTold(parts ...string) {
	p.rig.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.EqualFunc(p.interruptions, parts, strings.Contains) {
		p.rig.Fatalf("the program was told %q; expected %q", p.interruptions, parts)
	}
	p.interruptions = nil
}

// trueX returns where the simulated robot s0 is.
func (p *program) trueX() float64 {
	p.rig.Helper()
	var pose struct{ X float64 }
	p.rig.Must(json.Unmarshal(p.send("s0", "get_pose"), &pose))
	return pose.X
}

func (p *program) wantX(want float64) {
	p.rig.Helper()
	if got := p.trueX(); math.Abs(got-want) > 1e-9 {
		p.rig.Fatalf("s0 is at %v; expected %v", got, want)
	}
}

// simulate serves the robots s0 and omni on an empty floor, and returns their tables.
func simulate(r *rig.Rig, how simdriver.Config) (tables string) {
	const world = `
position(name "s0" localization "gps" ranger(sensor(range [0 8] fov 180 samples 361)))
position(name "omni" drive "omni" localization "gps" pose [0 20 0 0])`
	open := func(string) ([]byte, error) { return []byte(world), nil }
	addresses := simtest.Serve(r, open, "floor.world", how, "s0", "omni")
	return rig.PlayerTable(addresses[0], "s0") + rig.PlayerTable(addresses[1], "omni")
}

// site is a program, and a real robot r0 at the first of two brokers.
type site struct {
	*rig.Rig
	robot   *rig.Robot
	player  *rig.Player
	source  *rig.Broker // the robot's
	edge    *rig.Broker // the program's first
	other   *rig.Broker // the one that is not edge
	program *program
}

// atEitherBroker runs a test with the program at the robot's broker, and at its neighbour.
func atEitherBroker(t *testing.T, name string, test func(s *site)) {
	atBroker(t, name+"/local", 0, test)
	atBroker(t, name+"/remote", 1, test)
}

func atBroker(t *testing.T, name string, edge int, test func(s *site)) {
	t.Run(name, func(t *testing.T) {
		rig.Simulate(t, func(t *testing.T) {
			s := &site{Rig: rig.Of(t), robot: &rig.Robot{}}
			s.player = s.Player(s.robot)
			brokers := s.Mesh(s.player.Table("r0"), "")
			s.source = brokers[0]
			s.edge = brokers[edge]
			s.other = brokers[1-edge]
			s.edge.AwaitRobots(1)
			s.other.AwaitRobots(1)
			s.program = start(s.Rig, callboard.Config{Client: "ada"}, s.edge)
			test(s)
		})
	})
}

func (s *site) drive(p *program, args ...any) {
	s.Helper()
	p.send("r0", "velocity", args...)
	s.Until("the robot drives", func() bool { return s.robot.Speed() == args[0] })
}

func (s *site) wantSpeedsAfter(wait time.Duration, want ...float64) {
	s.Helper()
	time.Sleep(wait)
	if got := slices.Compact(s.robot.Speeds()); !slices.Equal(got, want) {
		s.Fatalf("after %v, the robot has had the speeds %v; expected %v", wait, got, want)
	}
}

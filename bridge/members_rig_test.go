package bridge_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// rover is the Player server of a real robot. It stays where it is, and records the commanded speed.
type rover struct {
	t       *testing.T
	name    string
	address string
	x       float64 // m
	driver  string
	lasers  int
	lag     atomic.Int64 // s by which the stamps of the last laser are behind
	stamps  [2]float64   // s, of each laser's latest scan
	speed   atomic.Value // float64, m/s
	pub     server.Publisher
	server  *server.Server
	stop    func()
}

func newRover(t *testing.T, name string, x float64) *rover {
	r := &rover{t: t, name: name, address: freeAddress(t), x: x, driver: "p2os", lasers: 2}
	r.start()
	return r
}

func (r *rover) start() {
	listener, err := net.Listen("tcp", r.address)
	if err != nil {
		r.t.Fatal(err)
	}
	s, err := server.New(server.Config{Listener: listener, Drivers: []server.Driver{r}})
	if err != nil {
		r.t.Fatal(err)
	}
	r.server = s
	r.stop = runUntilStopped(r.t, s.Run)
}

// awaitReaders waits until some clients are connected, and have been sent readings for a while.
func (r *rover) awaitReaders(clients int) {
	const readings = 100
	until(r.t, "all clients are connected", func() bool { return r.server.Stats().Clients == clients })
	before := r.server.Stats().Published
	until(r.t, "they have been sent readings", func() bool { return r.server.Stats().Published > before+readings })
}

func (r *rover) restartWith(lasers int) {
	r.stop()
	r.lasers = lasers
	r.start()
}

func (r *rover) Devices() []server.DeviceInfo {
	all := []server.DeviceInfo{{Interf: player.InterfacePosition2D, Driver: r.driver}}
	for i := range uint16(r.lasers) {
		all = append(all, server.DeviceInfo{Interf: player.InterfaceLaser, Index: i, Driver: r.driver})
	}
	return all
}

func (r *rover) Attach(pub server.Publisher) { r.pub = pub }
func (r *rover) Open(player.Addr) error      { return nil }
func (r *rover) Close(player.Addr)           {}

func (r *rover) Handle(c *server.Call) {
	if command, ok := c.Payload.(*iface.Position2DCmdVel); ok {
		r.speed.Store(command.Vel.Px)
		return
	}
	c.Nack(nil)
}

func (r *rover) Run(ctx context.Context) error {
	for ticks := time.Tick(40 * time.Millisecond); ctx.Err() == nil; <-ticks {
		now := float64(time.Now().UnixMicro()) / 1e6
		state := &iface.Position2DData{Pos: iface.Pose2D{Px: r.x}, Vel: iface.Pose2D{Pa: 0.01}}
		r.pub.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, now, state)
		for i := range r.lasers {
			stamp := now
			if i == r.lasers-1 {
				stamp -= float64(r.lag.Load())
			}
			if stamp <= r.stamps[i] { // stamps that go back would be a step of the clock
				continue
			}
			r.stamps[i] = stamp
			scan := &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{5, 5, 5}}
			r.pub.Publish(player.Addr{Interf: player.InterfaceLaser, Index: uint16(i)}, 1, stamp, scan)
		}
	}
	return nil
}

func (r *rover) player() config.Player { return config.Player{Address: r.address, Robot: r.name} }

// site is a broker that can be restarted on its data directory.
type site struct {
	*bridge.Bridge
	t      *testing.T
	config *config.Config
	client *callboard.Client
	stop   func()
}

// newSite configures a broker. Unless when is "", it is the condition of a limit on its robot.
func newSite(t *testing.T, id string, r *rover, when string) *site {
	c := patientConfig(t, id, r.player())
	c.Proximity.Lateness = 0
	c.Broker.Links = freeAddress(t)
	c.Registry.Mode = "every"
	if when != "" {
		c.Rules = []config.Rule{halting("guard", when)}
		c.Rules[0].Robots = []string{"r0"}
	}
	return &site{t: t, config: c}
}

// startRow links each site with the next, and starts all.
func startRow(sites ...*site) {
	for i, s := range sites {
		for _, j := range []int{i - 1, i + 1} {
			if j >= 0 && j < len(sites) {
				other := sites[j].config.Broker
				s.config.Neighbours = append(s.config.Neighbours, config.Neighbour{ID: other.ID, Address: other.Links})
			}
		}
		s.start()
	}
}

func (s *site) start() {
	s.t.Helper()
	c := *s.config
	c.Complete()
	var err error
	if s.Bridge, err = bridge.New(bridge.Config{Config: &c}); err != nil {
		s.t.Fatal(err)
	}
	stop := run(s.t, s.Bridge)
	client := attach(s.t, s.Bridge)
	s.client = client
	s.stop = func() {
		client.Close()
		stop()
	}
}

func (s *site) restart() {
	s.stop()
	s.start()
}

func (s *site) reload() {
	s.t.Helper()
	c := *s.config
	c.Complete()
	if _, err := s.Reload(func() (*config.Config, error) { return &c, nil }); err != nil {
		s.t.Fatal(err)
	}
}

// drive commands r0 forward, and returns the speed that reached the robot. It reports false if none did.
func (s *site) drive(r *rover) (float64, bool) {
	const unset = -1.0
	r.speed.Store(unset)
	if _, err := s.client.Command(s.t.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0}}); err != nil {
		return 0, false
	}
	until(s.t, "the robot has the command", func() bool { return r.speed.Load() != unset })
	return r.speed.Load().(float64), true
}

// guard returns the state of r0's rule, such as "blind: no laser".
func (s *site) guard() string {
	for _, r := range apiList[node.Robot](s.t, s.URL(), "robots") {
		if r.Robot.Robot == "r0" && len(r.Rules) > 0 {
			return r.Rules[0].State + ": " + r.Rules[0].Cause
		}
	}
	return ""
}

// await polls at a pace that leaves the brokers time to work.
func (s *site) await(what string, ok func() bool) {
	s.t.Helper()
	deadline := time.Now().Add(patience)
	for ticks := time.Tick(20 * time.Millisecond); !ok(); <-ticks {
		if time.Now().After(deadline) {
			s.t.Fatalf("waited in vain until %s; the rule is %s", what, s.guard())
		}
	}
}

func (s *site) awaitDriving(r *rover) {
	s.t.Helper()
	s.await("the robot drives", func() bool {
		speed, _ := s.drive(r)
		return speed > 0
	})
}

func (s *site) hasState(parts []string) bool {
	state := s.guard()
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(state, part) })
}

// awaitStopped waits for a state of the rule with these parts, in which the robot does not drive.
func (s *site) awaitStopped(r *rover, parts ...string) {
	s.t.Helper()
	s.await(fmt.Sprintf("the robot stands with %q", parts), func() bool {
		if !s.hasState(parts) {
			return false
		}
		speed, arrived := s.drive(r)
		return arrived && speed == 0
	})
}

// neverDrives is awaitStopped for a robot that must not drive meanwhile either.
func (s *site) neverDrives(r *rover, parts ...string) {
	s.t.Helper()
	s.await(fmt.Sprintf("the rule is %q", parts), func() bool {
		speed, arrived := s.drive(r)
		if speed > 0 {
			s.t.Fatalf("the robot drives; the rule is %s", s.guard())
		}
		return arrived && s.hasState(parts)
	})
}

// forget returns the command's result as JSON, or the code of its error.
func (s *site) forget(robot string) string {
	s.t.Helper()
	result, err := s.client.Command(s.t.Context(), callboard.Command{Robot: robot, Name: "forget"})
	if problem := (*callboard.Error)(nil); errors.As(err, &problem) {
		return string(problem.Code)
	} else if err != nil {
		s.t.Fatal(err)
	}
	return string(result)
}

func (s *site) wantForgotten(robot, want string) {
	s.t.Helper()
	if got := s.forget(robot); got != want {
		s.t.Fatalf("forget %s: got %s, want %s", robot, got, want)
	}
}

func (s *site) wantNothingToForget(robot string) {
	s.t.Helper()
	s.wantForgotten(robot, string(protocol.NotFound))
}

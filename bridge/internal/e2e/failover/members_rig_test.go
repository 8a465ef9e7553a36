package failover

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// rover is a robot with two lasers that stays where it is, and its Player server.
type rover struct {
	rig.Robot
	*rig.Player
	t    *testing.T
	name string
}

func newRover(t *testing.T, name string, x float64) *rover {
	r := &rover{Robot: rig.Robot{Lasers: 2, OnTreadmill: true, TurnRate: 0.01}, t: t, name: name}
	r.Place(x)
	r.Player = rig.Of(t).Player(&r.Robot)
	return r
}

// awaitReaders waits until some clients are connected, and have been sent readings for a while.
func (r *rover) awaitReaders(clients int) {
	const readings = 100
	brokertest.Until(r.t, "all clients are connected", func() bool { return r.Server.Stats().Clients == clients })
	before := r.Server.Stats().Published
	brokertest.Until(r.t, "they have been sent readings", func() bool { return r.Server.Stats().Published > before+readings })
}

// relayStamps makes it a robot whose stamps no reply dates.
func (r *rover) relayStamps() {
	r.Stop()
	r.Driver = "passthrough"
	r.Start()
}

func (r *rover) restartWith(lasers int) {
	r.Stop()
	r.Lasers = lasers
	r.Start()
}

func (r *rover) player() config.Player { return config.Player{Address: r.Address, Robot: r.name} }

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
	c := brokertest.PatientConfig(t, id, r.player())
	c.Proximity.Lateness = 0
	c.Broker.Links = rig.Of(t).FreeAddress()
	c.Registry.Mode = "every"
	if when != "" {
		c.Rules = []config.Rule{brokertest.Halting("guard", when)}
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
	if s.Bridge, err = rig.Of(s.t).NewBridge(bridge.Config{Config: &c}); err != nil {
		s.t.Fatal(err)
	}
	stop := rig.Of(s.t).Go(s.Bridge.Run)
	client := brokertest.Attach(s.t, s.Bridge)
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
	before := len(r.Commands())
	if _, err := s.client.Command(s.t.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0}}); err != nil {
		return 0, false
	}
	brokertest.Until(s.t, "the robot has the command", func() bool { return len(r.Commands()) > before })
	return r.Speed(), true
}

// guard returns the state of r0's rule, such as "blind: no laser".
func (s *site) guard() string {
	for _, r := range brokertest.APIList[node.Robot](s.t, s.URL(), "robots") {
		if r.Robot.Robot == "r0" && len(r.Rules) > 0 {
			return r.Rules[0].State + ": " + r.Rules[0].Cause
		}
	}
	return ""
}

func (s *site) await(what string, ok func() bool) {
	s.t.Helper()
	if !rig.Of(s.t).Eventually(ok) {
		s.t.Fatalf("timed out waiting until %s; the rule is %s", what, s.guard())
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

package rules

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// twoSites has r0 at the broker home, and r1 at the broker far.
type twoSites struct {
	*testing.T
	r0, r1    *brokertest.ScanningBase
	home, far *bridge.Bridge
	stopFar   context.CancelFunc
}

// stoppableTest gives a broker a context that ends before the test does.
type stoppableTest struct {
	testing.TB
	ctx context.Context
}

func (t stoppableTest) Context() context.Context { return t.ctx }

func newTwoSites(t *testing.T, rules ...config.Rule) *twoSites {
	ctx, cancel := context.WithCancel(t.Context())
	s := &twoSites{T: t, r0: brokertest.NewScanningBase(t), r1: brokertest.NewScanningBase(stoppableTest{t, ctx}), stopFar: cancel}
	links := map[string]string{"home": rig.Of(t).FreeAddress(), "far": rig.Of(t).FreeAddress()}
	start := func(base *brokertest.ScanningBase, robot, id, other string) *bridge.Bridge {
		return base.Broker(id, func(c *config.Config) {
			c.Broker.Links = links[id]
			c.Broker.Heartbeat = 1
			c.Registry.Broker = "home"
			c.Neighbours = []config.Neighbour{{ID: other, Address: links[other]}}
			c.Players = []config.Player{{Address: base.Address, Robot: robot}}
			c.Gateway.Listen = "127.0.0.1:0"
			c.Rules = slices.Clone(rules)
		})
	}
	s.home = start(s.r0, "r0", "home", "far")
	s.far = start(s.r1, "r1", "far", "home")
	for b, robot := range map[*bridge.Bridge]string{s.home: "r1", s.far: "r0"} {
		c := s.dial(b, "", nil)
		brokertest.Until(t, robot+" takes commands from the other broker", func() bool {
			return rig.Of(t).RobotsUp(b.URL()) >= 2 && s.send(c, robot, "release") == nil
		})
	}
	return s
}

func (s *twoSites) dial(b *bridge.Bridge, name string, goals chan<- string) *callboard.Client {
	c, err := rig.Of(s).Connect(s.Context(), callboard.Config{Brokers: []string{b.URL()}, Client: name, Handle: func(e callboard.Event) {
		if goal, ok := e.(*callboard.Goal); ok && goals != nil {
			goals <- goal.Text()
		}
	}})
	s.r0.Must(err)
	s.Cleanup(c.Close)
	return c
}

func (s *twoSites) send(c *callboard.Client, robot, name string, args ...any) error {
	_, err := c.Command(s.Context(), callboard.Command{Robot: robot, Name: name, Args: args})
	return err
}

func (s *twoSites) refuses(err error, code protocol.Code, text string) {
	s.Helper()
	if e := (*callboard.Error)(nil); !errors.As(err, &e) || e.Code != code || !strings.Contains(e.Message, text) {
		s.Fatalf("got %v, want %s with %q", err, code, text)
	}
}

func (s *twoSites) listedR0() node.Robot {
	return brokertest.APIList[node.Robot](s.T, s.home.URL(), "robots")[0]
}

func TestHoldOnEveryProtocol(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newTwoSites(t)
		ada := s.dial(s.far, "ada", nil)
		result, err := ada.Hold(t.Context(), "*")
		if err != nil || len(result.Robots) != 2 {
			t.Fatalf("hold: %+v, %v", result, err)
		}
		s.r0.Gets(0)
		s.r1.Gets(0)
		for _, b := range []*bridge.Bridge{s.home, s.far} {
			for _, key := range []string{"", "key"} {
				_, err := s.dial(b, "", nil).Command(t.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{1}, Key: key})
				s.refuses(err, protocol.Conflict, "the robot is held by ada") // the libraries look for this text
			}
			viewer := brokertest.Watching(t, b, "/foxglove", nil)
			viewer.Advertised("/r0/odom")
			viewer.Say(`{"op":"advertise","channels":[{"id":1,"topic":"/r0/cmd_vel","encoding":"json","schemaName":"geometry_msgs/Twist"}]}`)
			viewer.Send([]byte("\x01\x01\x00\x00\x00" + `{"linear":{"x":1},"angular":{}}`))
			viewer.HearsText(`"level":2`, "held by ada")

			ros := brokertest.Speak(t, b, "/rosbridge", nil)
			ros.Say(`{"op":"set_level","level":"warning"}`)
			ros.Say(`{"op":"publish","topic":"/r0/cmd_vel","msg":{"linear":{"x":1}}}`)
			ros.HearsText(`"error"`, "held by ada")
		}

		program, err := rig.Of(t).Dial(t.Context(), s.home.GatewayPorts()[0].Address)
		s.r0.Must(err)
		defer program.Close()
		for _, speed := range []float64{1, 0} {
			body, err := iface.Append(nil, &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: speed}, State: 1})
			s.r0.Must(err)
			h := player.Header{Addr: player.Addr{Interf: player.InterfacePosition2D}, Type: player.Command, Subtype: iface.CmdPosition2DVel, Size: uint32(len(body))}
			_, err = program.Write(append(h.Append(nil), body...))
			s.r0.Must(err)
		}
		s.r0.Gets(0)

		s.r0.Must(s.send(ada, "?0", "release"))
		s.r0.Must(s.send(ada, "r0", "velocity", 0.5))
		s.r0.Gets(0.5)
		s.refuses(s.send(ada, "r1", "velocity", 0.5), protocol.Conflict, "held by ada")
	})
}

func TestPatternsKeepAConnectionsOrder(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newTwoSites(t)
		p := brokertest.Speak(t, s.far, "/ws", nil)
		p.Say(`{"op":"hello"}`)
		for range 10 {
			p.Say(`{"op":"command","id":"a","robot":"*","name":"hold"}`)
			p.Say(`{"op":"command","id":"b","robot":"r0","name":"release","ttl":60}`)
			p.Say(`{"op":"command","id":"c","robot":"r0","name":"velocity","args":[0.5],"ttl":60}`)
			s.r0.Gets(0)
			s.r0.Gets(0.5)
			p.Say(`{"op":"command","id":"d","robot":"r0","name":"velocity","args":[0.25]}`)
			p.Say(`{"op":"command","id":"e","robot":"*","name":"stop"}`)
			overtaken := false // allowed if the velocity takes over 0.1 s
			for range 5 {
				reply := p.HearsText(`"reply"`)
				overtaken = overtaken || reply["id"] == "d" && reply["ok"] == false
			}
			if !overtaken {
				s.r0.Gets(0.25)
			}
			s.r0.Gets(0)
		}
	})
}

func TestPatternReportsAnUnreachableBroker(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newTwoSites(t)
		c := s.dial(s.home, "", nil)
		s.refuses(s.send(c, "x*", "hold"), protocol.NotFound, "matches")
		s.refuses(s.send(c, "[", "hold"), protocol.BadMessage, "not a valid pattern")
		s.stopFar()
		brokertest.Until(t, "r1 is unreachable", func() bool {
			return slices.ContainsFunc(brokertest.APIList[node.Robot](t, s.home.URL(), "robots"), func(r node.Robot) bool { return r.Unreachable })
		})
		result, err := c.Hold(t.Context(), "r*")
		s.refuses(err, protocol.Unavailable, "1 of 2 robots did not confirm; r1: broker far is unreachable")
		if fmt.Sprint(result.Unreachable) != "[far]" {
			t.Errorf("unreachable: %v", result.Unreachable)
		}
		s.r0.Gets(0)
	})
}

func TestTakeEndsWithItsConnection(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newTwoSites(t)
		ada := s.dial(s.far, "ada", nil)
		_, err := ada.Take(t.Context(), "r0")
		s.r0.Must(err)
		s.r0.Gets(0)
		s.r0.Must(s.send(ada, "r0", "velocity", 0.5, 0, 0, 2)) // longer than the lease
		s.r0.Gets(0.5)
		s.refuses(s.send(s.dial(s.home, "", nil), "r0", "velocity", 1), protocol.Conflict, "held by ada")
		s.r0.Gets(0)
		s.r0.Must(s.send(ada, "r0", "velocity", 0.25))
		s.r0.Gets(0.25)
		ada.Close()
		s.r0.Gets(0)
		if hold := s.listedR0().Hold; hold == nil || hold.Taken {
			t.Errorf("the hold is %+v", hold)
		}
	})
}

func TestFrozenClientLosesTake(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newTwoSites(t)
		p := brokertest.Speak(t, s.far, "/ws", nil)
		p.Say(`{"op":"hello"}`)
		p.Say(`{"op":"command","id":"a","robot":"r0","name":"take"}`)
		p.HearsText(`"id":"a"`, `"ok":true`)
		p.Say(`{"op":"command","id":"b","robot":"r0","name":"velocity","args":[0.5]}`)
		p.HearsText(`"id":"b"`, `"ok":true`)
		s.r0.Gets(0)
		began := s.r0.Gets(0.5)
		if took := s.r0.Gets(0).Sub(began); took > 20*time.Second { // the connection itself lasts 45 s
			t.Errorf("the robot drove for %v", took)
		}
	})
}

func TestSenderLearnsOfPauses(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		rule := brokertest.NearRule(0)[0]
		rule.Goals = config.GoalsPause
		s := newTwoSites(t, rule)
		goals := make(chan string, 16)
		ada := s.dial(s.far, "ada", goals)
		defer func() {
			if t.Failed() {
				t.Logf("r0 is %s", protocol.AppendJSON(nil, s.listedR0()))
			}
		}()
		scans := time.Tick(50 * time.Millisecond)
		distance := float32(0.5)
		learns := func(want string) {
			t.Helper()
			brokertest.Until(t, want, func() bool {
				<-scans
				s.r0.Sees(distance)
				return len(goals) > 0
			})
			if got := <-goals; !strings.Contains(got, want) {
				t.Fatalf("got %q, want %q", got, want)
			}
		}
		pausedGoal := func(key string) {
			t.Helper()
			result, err := ada.Command(t.Context(), callboard.Command{Robot: "r0", Name: "goto", Args: []any{1, 0, 0}, Key: key})
			if err != nil || !slices.Equal(callboard.PausedBy(result), []string{"near"}) {
				t.Fatalf("goto: %s, %v", result, err)
			}
			learns("paused by rule near")
		}
		pausedGoal("key") // the rule is blind
		distance = 5
		learns("has resumed")
		distance = 0.5
		learns("paused by rule near")
		bob := s.dial(s.home, "bob", nil)
		s.r0.Must(s.send(bob, "r0", "hold"))
		learns("cancelled: the robot is held by bob")

		s.r0.Must(s.send(ada, "r0", "take"))
		pausedGoal("")
		s.r0.Must(s.send(bob, "r0", "stop"))
		learns("cancelled")
		s.r0.Must(s.send(bob, "r0", "release"))

		pausedGoal("")
		ada.Close()
		brokertest.Until(t, "the goal ends with its connection", func() bool { return s.listedR0().Driver == nil })
	})
}

func TestActionPausesAndAHoldAbortsIt(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.SimulatedAt(t, 5, func(c *config.Config) {
			c.Rules = []config.Rule{{Name: "fence", When: "position.x > 0.5", Timeout: 600, Goals: config.GoalsPause, Limit: &config.Limit{Forward: new(0.0)}}}
		}, "r0")
		p := brokertest.Navigator(t, b, "")
		p.Say(`{"op":"subscribe","topic":"/move_base/status"}`)
		p.Say(brokertest.MoveBaseGoal("far", 3))
		p.HearsText(`"/move_base/status"`, `"status":1`, "paused by rule fence")
		if _, err := brokertest.Attach(t, b).Hold(t.Context(), "r0"); err != nil {
			t.Fatal(err)
		}
		p.GoalEnds("far", 4, "held by")
	})
}

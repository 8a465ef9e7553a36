package robots_test

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/drive/sender"
	"callboard/bridge/robots"
	"callboard/internal/testing/plannertest"
	"callboard/internal/testing/soaktest"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// guided is a robot with a planner and its brokers, in virtual time.
type guided struct {
	*plannertest.Robot
	t        *testing.T
	pipe     *server.PipeListener
	running  sync.WaitGroup
	owed     atomic.Bool
	settings config.Robot
	relay    client.Relay

	broker   *robots.Robots
	conn     atomic.Pointer[net.Conn]
	dead     *atomic.Bool
	shutDown func()
}

var guides = map[string]func() *plannertest.Robot{
	"vfh":          func() *plannertest.Robot { return &plannertest.Robot{} },
	"vfh, no base": func() *plannertest.Robot { return &plannertest.Robot{NoAvoider: true} },
	"wavefront":    func() *plannertest.Robot { return &plannertest.Robot{Wavefront: true} },
}

func withGuide(t *testing.T, driver string, test func(*guided)) {
	synctest.Test(t, func(t *testing.T) {
		g := &guided{Robot: guides[driver](), t: t, pipe: server.NewPipeListener("robot", 1<<16)}
		s, err := server.New(server.Config{Listener: g.pipe, Drivers: []server.Driver{g.Robot}, Version: plannertest.Version, AnswerTimeout: time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(g.running.Wait)
		g.running.Go(func() { _ = s.Run(t.Context()) })
		test(g)
	})
}

// withEachGuide runs a test with a broker on each driver, alone and with a program that
// keeps the planner open, so that closing it resets nothing.
func withEachGuide(t *testing.T, test func(*guided)) {
	for driver := range guides {
		for _, shared := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s shared=%v", driver, shared), func(t *testing.T) {
				withGuide(t, driver, func(g *guided) {
					if shared {
						g.program()
					}
					g.start()
					test(g)
				})
			})
		}
	}
}

type ignore struct{}

func (ignore) Up([]client.Device)                            {}
func (ignore) Changed(client.Device)                         {}
func (ignore) Message(player.Header, any)                    {}
func (ignore) Round()                                        {}
func (ignore) Overflow(uint64)                               {}
func (ignore) Down(error)                                    {}
func (ignore) Matched(string, *subscribe.Matched, time.Time) {}
func (ignore) Robot(robots.Event)                            {}
func (ignore) Failed(subscribe.Failure)                      {}

// program connects directly to the Player server, and returns a function that sends a goal.
func (g *guided) program() (goal func(x float64)) {
	c, err := client.New(client.Config{Address: "robot", Dial: g.pipe.Dial, Handler: ignore{}})
	if err != nil {
		g.t.Fatal(err)
	}
	g.running.Go(func() { _ = c.Run(g.t.Context()) })
	g.pass(0.5)
	return func(x float64) {
		if err := c.Send(g.t.Context(), plannertest.Planner, iface.CmdPlannerGoal, &iface.PlannerCmd{Goal: iface.Pose2D{Px: x}}); err != nil {
			g.t.Fatal(err)
		}
	}
}

// start starts a broker, which shares its record of an owed stop with the earlier ones.
func (g *guided) start() {
	matcher, _ := subscribe.New(subscribe.Config{})
	dead := new(atomic.Bool)
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		if dead.Load() {
			return nil, net.ErrClosed
		}
		c, err := g.pipe.Dial(ctx, address)
		g.conn.Store(&c)
		return c, err
	}
	broker, err := robots.New(robots.Config{
		Servers: []robots.Server{{Address: "robot", Robot: "r0", Dial: dial, Relay: g.relay, Settings: map[string]config.Robot{"r0": g.settings}}},
		Matcher: matcher, Sink: ignore{}, Stops: stopFuncs{isOwed: g.owed.Load, record: g.owed.Store},
		Fence: func(context.Context, string) error {
			if dead.Load() {
				return net.ErrClosed
			}
			return nil
		},
	})
	if err != nil {
		g.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(g.t.Context())
	done := make(chan struct{})
	g.running.Go(func() { _ = broker.Run(ctx); close(done) })
	g.broker, g.dead, g.shutDown = broker, dead, func() { cancel(); <-done }
	g.pass(0.2)
}

func (g *guided) cut() { _ = (*g.conn.Load()).Close() }

func (g *guided) kill() {
	g.dead.Store(true)
	g.cut()
	g.shutDown()
}

func (g *guided) pass(seconds float64) {
	<-time.After(time.Duration(seconds * float64(time.Second)))
	synctest.Wait()
}

func (g *guided) try(from sender.Sender, name string, args ...any) error {
	_, err := g.broker.Command(sender.With(g.t.Context(), from), protocol.Command{Robot: "r0", Name: name, Args: args})
	return err
}

func (g *guided) do(name string, args ...any) {
	g.t.Helper()
	if err := g.try(sender.Sender{ID: "client"}, name, args...); err != nil {
		g.t.Fatalf("%s: %v", name, err)
	}
}

// heads checks that the robot soon drives along x, in the direction of sign.
func (g *guided) heads(sign float64) {
	g.t.Helper()
	if g.pass(1); g.State().Velocity.Px*sign <= 0 {
		g.t.Fatalf("the robot does not head for its goal: %+v", g.State())
	}
}

func (g *guided) drive(x float64) {
	g.t.Helper()
	g.do("goal", x, 0.0, 0.0)
	g.heads(x)
}

// stands checks that the robot is at rest now, and does not move at all for 5 s.
func (g *guided) stands() {
	g.t.Helper()
	before := g.State()
	if g.pass(5); before.Moving() || g.State().Pose != before.Pose {
		g.t.Fatalf("the robot moves: %+v, 5 s later %+v", before, g.State())
	}
}

// ended checks that the goal has ended for good, and that the planner takes the same one again.
func (g *guided) ended() {
	g.t.Helper()
	if g.stands(); g.State().Disabled {
		g.t.Fatal("the planner stays disabled")
	}
	g.drive(9)
}

func TestCommandsEndGoals(t *testing.T) {
	owner := sender.Sender{ID: "owner", Tied: true}
	for name, end := range map[string]func(*guided) error{
		"stop":       func(g *guided) error { return g.try(sender.Sender{}, "stop") },
		"zero":       func(g *guided) error { return g.try(sender.Sender{}, "velocity", 0.0) },
		"cancel":     func(g *guided) error { return g.try(sender.Sender{ID: owner.ID, Release: true}, "stop") },
		"cancel all": func(g *guided) error { return g.try(sender.Sender{GoalsOnly: true}, "stop") },
	} {
		t.Run(name, func(t *testing.T) {
			withEachGuide(t, func(g *guided) {
				if err := g.try(owner, "goal", 9.0, 0.0, 0.0); err != nil {
					g.t.Fatal(err)
				}
				g.heads(1)
				if err := end(g); err != nil {
					g.t.Fatal(err)
				}
				g.ended()
			})
		})
	}
}

func TestFailuresEndGoals(t *testing.T) {
	for name, fail := range map[string]func(*guided){
		"shutdown":  func(g *guided) { g.shutDown(); g.stands(); g.start() },
		"kill":      func(g *guided) { g.kill(); g.start(); g.pass(0.5) },
		"reconnect": func(g *guided) { g.cut(); g.pass(1) },
	} {
		t.Run(name, func(t *testing.T) {
			withEachGuide(t, func(g *guided) {
				g.drive(9)
				fail(g)
				g.ended()
			})
		})
	}
}

func TestVelocityReplacesGoal(t *testing.T) {
	withEachGuide(t, func(g *guided) {
		g.drive(9)
		g.do("velocity", -0.25)
		if err := g.try(sender.Sender{GoalsOnly: true}, "stop"); err != nil {
			g.t.Fatal(err)
		}
		if g.pass(3); g.State().Velocity != (iface.Pose2D{Px: -0.25}) {
			g.t.Fatalf("the velocity is %v", g.State().Velocity)
		}
		// The next broker finds wavefront disabled, with its old waypoints.
		g.shutDown()
		g.start()
		g.drive(-9)
	})
}

func TestStopEndsGoalOfDirectProgram(t *testing.T) {
	for driver := range guides {
		withGuide(t, driver, func(g *guided) {
			g.start()
			goal := g.program()
			goal(9)
			g.heads(1)
			g.do("stop")
			g.stands()
			goal(-9)
			g.heads(-1)
		})
	}
}

func TestGoalWithoutPathRevivesNothing(t *testing.T) {
	for _, pause := range []float64{-1, 0, 0.3, 0.6, 5} {
		withGuide(t, "wavefront", func(g *guided) {
			g.program()
			g.start()
			g.drive(9)
			if pause >= 0 {
				g.do("stop")
				g.pass(pause)
			}
			before := g.State().Pose
			if err := g.try(sender.Sender{}, "goal", 50.0, 0.0, 0.0); !strings.Contains(fmt.Sprint(err), "no path") {
				g.t.Errorf("after %v s: got %v", pause, err)
			}
			if g.pass(0.5); pause >= 0 && g.State().Pose != before {
				g.t.Errorf("after %v s: the robot moved from %v to %v", pause, before, g.State().Pose)
			}
			g.ended()
		})
	}
}

func TestHungAvoider(t *testing.T) {
	withGuide(t, "vfh", func(g *guided) {
		g.start()
		g.drive(9)
		g.Hung.Store(true)
		if err := g.try(sender.Sender{}, "stop"); !strings.Contains(fmt.Sprint(err), "position2d:1 hangs") {
			g.t.Errorf("got %v", err)
		}
		g.stands()
		g.do("velocity", -0.25, 0.0, 0.0, 2.0)
		g.heads(-1)
		g.pass(2)
		g.Hung.Store(false)
		g.stands()
	})
}

func TestReadingLeavesMotorsOff(t *testing.T) {
	withGuide(t, "wavefront", func(g *guided) {
		g.start()
		g.do("stop")
		g.cut()
		g.pass(30)
		g.do("motor_power", "off")
		if err := g.try(sender.Sender{}, "goal", 9.0, 0.0, 0.0); !strings.Contains(fmt.Sprint(err), "motor_power on") || g.State().Powered {
			g.t.Fatalf("got %v and %+v", err, g.State())
		}
		g.do("motor_power", "on")
		g.drive(9)
	})
}

func TestMotorPowerOpensPlanner(t *testing.T) {
	withGuide(t, "wavefront", func(g *guided) {
		g.settings.MotorPower = new(true)
		g.start()
		g.pass(5)
		for _, d := range g.broker.List()[0].Devices {
			if d.Rate == 0 {
				g.t.Errorf("%s sends nothing", d.Interface)
			}
		}
	})
}

func TestGoalIsOnTheMap(t *testing.T) {
	withGuide(t, "vfh", func(g *guided) {
		g.settings.Origin = []float64{-6, -4, math.Pi / 2}
		g.start()
		for _, x := range []float64{2, 0} { // vfh starts with the origin as its last goal
			g.do("goal", -6.0, x-4, 0.0)
			if g.pass(10); math.Hypot(g.State().Pose.Px-x, g.State().Pose.Py) > 0.3 {
				g.t.Fatalf("the odometry is %v, want %v, 0", g.State().Pose, x)
			}
			if d := g.broker.List()[0].Driver; d != nil || g.owed.Load() {
				g.t.Errorf("after arrival the driver is %+v, and a stop is owed: %v", d, g.owed.Load())
			}
		}
	})
}

// forward sends a message to the planner as a program behind the gateway does.
func (g *guided) forward(t player.Type, subtype uint8, payload any) {
	body, _ := iface.Append(nil, payload)
	h := player.Header{Addr: plannertest.Planner, Type: t, Subtype: subtype}
	if err := g.broker.Forward(tied("program"), "r0", h, body, func(player.Header, []byte, error) {}); err != nil {
		g.t.Fatal(err)
	}
}

func TestProgramBehindGateway(t *testing.T) {
	withGuide(t, "wavefront", func(g *guided) {
		g.start()
		enable := func(on uint8) { g.forward(player.Request, iface.ReqPlannerEnable, &iface.PlannerEnableReq{State: on}) }
		goal := func() { g.forward(player.Command, iface.CmdPlannerGoal, &iface.PlannerCmd{Goal: iface.Pose2D{Px: 9}}) }
		goal()
		g.heads(1)
		g.do("velocity", -0.25)
		enable(1)
		if g.pass(1); g.State().Velocity.Px != -0.25 {
			g.t.Fatal("enabling the planner revived its goal")
		}
		g.do("stop")
		enable(0)
		goal()
		g.stands()
		enable(1)
		g.heads(1)
		g.broker.Release(tied("program"), "r0")
		g.pass(0.5)
		g.ended()
	})
}

// TestGuideSchedules sends random commands at random moments, with failures in between.
func TestGuideSchedules(t *testing.T) {
	first := soaktest.FirstSeed(t)
	for seed := first; seed < first+120; seed++ {
		random := rand.New(rand.NewPCG(seed, 0))
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withGuide(t, []string{"vfh", "vfh, no base", "wavefront", "wavefront"}[seed%4], func(g *guided) {
				if random.IntN(2) == 0 {
					g.program()
				}
				g.start()
				var senders sync.WaitGroup
				for i := range 12 {
					broker, from := g.broker, sender.Sender{ID: fmt.Sprint(i), Tied: random.IntN(2) == 0}
					send := func(name string, args ...any) {
						senders.Go(func() {
							_, _ = broker.Command(sender.With(g.t.Context(), from), protocol.Command{Robot: "r0", Name: name, Args: args})
						})
					}
					switch random.IntN(10) {
					case 0:
						g.kill()
						g.start()
					case 1:
						g.cut()
					case 2, 3:
						send("velocity", random.Float64()/4, 0.0, 0.0, 1.0)
					case 4, 5:
						send("stop")
					default:
						send("goal", 0.0, 24*random.Float64()-12, 0.0)
					}
					g.pass(random.ExpFloat64() / 3)
				}
				senders.Wait()
				for try := 0; g.try(sender.Sender{}, "stop") != nil; try++ {
					if try == 10 {
						g.t.Fatal("the stop fails")
					}
				}
				g.ended()
			})
		})
	}
}

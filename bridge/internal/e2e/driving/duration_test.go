package driving

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"sync"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/sim/simdriver"
	"callboard/subscribe/protocol"
)

// inSimulator runs a test with a program at a broker that reads the built-in simulator.
func inSimulator(t *testing.T, name string, how simdriver.Config, more string, test func(p *program)) {
	t.Run(name, func(t *testing.T) {
		rig.Simulate(t, func(t *testing.T) {
			r := rig.Of(t)
			b := r.Broker("a", simulate(r, how)+more)
			b.AwaitRobots(2)
			test(start(r, callboard.Config{}, b))
		})
	})
}

func TestDurationCountsSimulatedTime(t *testing.T) {
	for _, speed := range []float64{0.02, 0.2, 1, 5, 100} {
		inSimulator(t, fmt.Sprint(speed), simdriver.Config{Speed: speed}, "", func(p *program) {
			for round := range 3 {
				time.Sleep(37 * time.Millisecond)
				p.send("s0", "velocity", 0.2, 0, 0, 2)
				time.Sleep(time.Duration(4 / speed * float64(time.Second)))
				p.wantX(0.4 * float64(round+1))
			}
			p.wantTold()
		})
	}
}

func TestDurationWaitsDuringAPause(t *testing.T) {
	inSimulator(t, "from the start", simdriver.Config{Speed: 1, Paused: true}, "", func(p *program) {
		p.send("s0", "velocity", 0.2, 0, 0, 2)
		time.Sleep(time.Minute)
		p.send("s0", "step", 30)
		p.wantX(0.4)
	})
	for _, seconds := range []float64{0.1, 2} {
		inSimulator(t, fmt.Sprint("step by step for ", seconds), simdriver.Config{Speed: 1}, "", func(p *program) {
			time.Sleep(time.Second)
			p.send("s0", "pause", "on")
			p.send("s0", "velocity", 0.2, 0, 0, seconds)
			for _, steps := range []int{1, 7, 30} {
				time.Sleep(2500 * time.Millisecond)
				p.send("s0", "step", steps)
			}
			p.wantX(0.2 * seconds)
			p.wantTold()
		})
	}
}

func TestExtensionCountsSimulatedTime(t *testing.T) {
	inSimulator(t, "paused", simdriver.Config{Speed: 1, Paused: true}, "", func(p *program) {
		p.send("s0", "velocity", 0.2, 0, 0, 2)
		p.send("s0", "step", 10)
		p.send("s0", "extend", 3)
		p.send("s0", "step", 100)
		p.wantX(0.8)
	})
}

func TestReducedVelocityKeepsItsDuration(t *testing.T) {
	const limit = "[[rule]]\nname = \"slow\"\nwhen = \"position.x > 0.19\"\nrobots = [\"s0\"]\nlimit = { speed = 0.07 }\n"
	inSimulator(t, "fast", simdriver.Config{Speed: 5}, limit, func(p *program) {
		time.Sleep(2 * time.Second)
		p.send("s0", "velocity", 0.2, 0, 0, 2)
		time.Sleep(2 * time.Second)
		p.wantX(11*0.02 + 9*0.007) // a step reports the position before its move
	})
}

func TestWatchdogCountsRealTime(t *testing.T) {
	inSimulator(t, "joystick", simdriver.Config{Speed: 5}, "", func(p *program) {
		time.Sleep(10 * time.Millisecond)
		for range 4 {
			p.do(callboard.Command{Robot: "s0", Name: "velocity", Args: []any{0.2, 0, 0, 0.5}, Untimed: true})
			time.Sleep(300 * time.Millisecond)
		}
		time.Sleep(time.Second)
		p.wantX(0.2 * 5 * (3*0.3 + 0.5))
	})
}

func TestDurationInALiveLoop(t *testing.T) {
	for _, speed := range []float64{0.2, 5} {
		t.Run(fmt.Sprint(speed), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				b := r.Broker("a", simulate(r, simdriver.Config{Speed: speed}))
				b.AwaitRobots(2)
				isFirst := true
				for step, err := range r.Client(b).Steps(t.Context()) {
					r.Must(err)
					if len(step.Interrupted) > 0 {
						t.Errorf("interrupted: %v", step.Interrupted)
					}
					if step.Time > 15 {
						break
					}
					if isFirst {
						step.Command(callboard.StepCommand{Robot: "s0", Name: "velocity", Args: []any{0.2, 0, 0, 2}})
					}
					isFirst = false
				}
				start(r, callboard.Config{}, b).wantX(0.4)
			})
		})
	}
}

func TestMotorsOffStopsASimulatedRobot(t *testing.T) {
	inSimulator(t, "paused", simdriver.Config{Speed: 1, Paused: true}, "", func(p *program) {
		p.send("s0", "velocity", 0.2)
		p.send("s0", "step", 10)
		p.send("s0", "motor_power", "off")
		p.send("s0", "step", 10)
		p.wantX(0.2)
	})
}

func TestSidewaysVelocityGetsAWarning(t *testing.T) {
	inSimulator(t, "running", simdriver.Config{Speed: 1}, "", func(p *program) {
		for robot, isWarned := range map[string]bool{"s0": true, "omni": false} {
			if result := string(p.send(robot, "velocity", 0, 0.5)); strings.Contains(result, "third value") != isWarned {
				p.rig.Errorf("%s has the result %q", robot, result)
			}
		}
	})
}

// stage imitates real Stage, which knows no durations.
type stage struct {
	interval  time.Duration // real time of a step of 0.1 s
	publisher server.Publisher

	mu       sync.Mutex
	steps    int
	x, speed float64
	readings string // "", "silent", "frozen" or "invalid"
}

func (s *stage) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: player.InterfacePosition2D, Driver: "stage"}}
}
func (s *stage) Attach(p server.Publisher) { s.publisher = p }
func (s *stage) Open(player.Addr) error    { return nil }
func (s *stage) Close(player.Addr)         {}

func (s *stage) do(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *stage) clock() (seconds float64) {
	s.do(func() { seconds = float64(s.steps) / 10 })
	return seconds
}

func (s *stage) Handle(c *server.Call) {
	if velocity, is := c.Payload.(*iface.Position2DCmdVel); is {
		s.do(func() { s.speed = velocity.Vel.Px })
	}
	c.Nack(nil)
}

func (s *stage) Run(ctx context.Context) error {
	var stamp float64
	for ticks := time.Tick(s.interval); ctx.Err() == nil; <-ticks {
		var state iface.Position2DData
		var readings string
		s.do(func() {
			s.steps++
			s.x += s.speed / 10
			state.Pos.Px = s.x
			state.Vel.Px = s.speed
			readings = s.readings
		})
		switch readings {
		case "":
			stamp = s.clock()
		case "invalid":
			stamp = math.NaN()
		case "silent":
			continue
		}
		s.publisher.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, stamp, &state)
	}
	return nil
}

func inStage(t *testing.T, name string, interval time.Duration, test func(s *stage, p *program)) {
	t.Run(name, func(t *testing.T) {
		rig.Simulate(t, func(t *testing.T) {
			r := rig.Of(t)
			s := &stage{interval: interval}
			b := r.Broker("a", r.PlayerWith(server.Config{Drivers: []server.Driver{s}, Version: "3.1.1", Clock: s.clock}).Table("s0"))
			b.AwaitRobots(1)
			time.Sleep(10*interval + 7*time.Millisecond)
			test(s, start(r, callboard.Config{}, b))
		})
	})
}

func TestDurationOnStage(t *testing.T) {
	for _, interval := range []time.Duration{20 * time.Millisecond, 100 * time.Millisecond, 500 * time.Millisecond} {
		inStage(t, interval.String(), interval, func(s *stage, p *program) {
			p.send("s0", "velocity", 0.2, 0, 0, 2)
			time.Sleep(40 * interval)
			s.do(func() {
				if math.Abs(s.x-0.4) > 2*0.02 {
					p.rig.Errorf("it has driven %v m; expected 0.4", s.x)
				}
			})
			p.wantTold()
		})
	}
}

func TestDurationEndsByRealTimeWithoutReadings(t *testing.T) {
	for _, readings := range []string{"silent", "frozen", "invalid"} {
		inStage(t, readings, 100*time.Millisecond, func(s *stage, p *program) {
			p.send("s0", "velocity", 0.2, 0, 0, 4)
			time.Sleep(time.Second)
			s.do(func() { s.readings = readings })
			time.Sleep(10 * time.Second)
			s.do(func() {
				if math.Abs(s.x-0.8) > 2*0.02 {
					p.rig.Errorf("it has driven %v m; expected 0.8", s.x)
				}
			})
			p.wantTold("readings stopped")
		})
	}
}

func TestExtendByZeroOnlyAsks(t *testing.T) {
	inLane(t, "over a slow link", laneSettings{}, func(s *lane) {
		s.program.host.Cable.SetPath(s.edge.Cable, memnet.Path{Delay: 50 * time.Millisecond})
		command := func(c callboard.Command) (json.RawMessage, error) { return s.program.Command(s.Context(), c) }
		ask := callboard.Command{Robot: "r0", Name: "extend", Args: []any{0}}
		_, err := command(callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0, 3}, Untimed: true, EndsAfter: 1})
		s.Must(err)
		_, err = command(ask)
		s.Must(err)
		time.Sleep(5 * time.Second)
		wantNear(s.Rig, "x", s.robot.X(), 0.5, 0.06)
		result, err := command(ask)
		if err != nil || !protocol.IsFinished(result) {
			s.Fatalf("the result is %s, %v; expected finished", result, err)
		}
	})
}

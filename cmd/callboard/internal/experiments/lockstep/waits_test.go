//go:build unix

package lockstep

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
)

// scripts are controllers that make calls. They print what they find.
var scripts = map[string]func(s script){
	"sleep": func(s script) {
		s.drive("r0")
		must(0, s.Sleep(s.ctx, "r0", 2*time.Second))
		s.print("r0", "position.x")
	},
	"wait": func(s script) {
		s.drive("r0")
		for range 2 { // the second time, it holds already
			fmt.Print(must(s.WaitUntil(s.ctx, callboard.Wait{Condition: "position.x > 0.72", Robot: "r0"})).Time, " ")
		}
	},
	"poll": func(s script) {
		s.drive("r0")
		for range 3 {
			s.print("r0", "position.x")
			s.print("r0", "time")
		}
	},
	"compare": func(s script) {
		s.drive("r0")
		for must(s.Read[float64](s.ctx, "r0", "nearest.distance")) < 3.1 {
		}
		s.print("r0", "position.x")
	},
	"timeout": func(s script) {
		_, err := s.WaitUntil(s.ctx, callboard.Wait{Condition: "position.x > 1", Robot: "r0", Timeout: time.Second})
		printCode(err)
		s.print("r0", "time")
	},
	"blind": func(s script) {
		log.SetOutput(io.Discard) // the warning that no robot can match
		_, err := s.WaitUntil(s.ctx, callboard.Wait{Condition: "bumper.any", Robot: "r0"})
		printCode(err)
		_, err = s.Read[bool](s.ctx, "r0", "bumper.any")
		printCode(err)
	},
	"interrupted": func(s script) {
		s.drive("r0")
		printCode(s.Sleep(s.ctx, "r1", time.Second))
		printCode(s.Sleep(s.ctx, "r0", time.Second))
		printCode(s.Sleep(s.ctx, "r0", time.Second))
	},
	"watches": func(s script) {
		for range 100 {
			for _, err := range s.Watch(s.ctx, callboard.Wait{Condition: "position.x > 9", Robot: "r0", Timeout: 2 * time.Second}) {
				printCode(err)
				return
			}
		}
	},
	"tasks": func(s script) {
		var tasks sync.WaitGroup
		for robot, steps := range map[string]int{"r0": 6, "r1": 10} {
			tasks.Go(func() {
				s.drive(robot)
				for range steps {
					must(0, s.Sleep(s.ctx, robot, 200*time.Millisecond))
				}
				must(0, s.Stop(s.ctx, robot))
			})
		}
		tasks.Wait()
	},
	"end": func(s script) {
		count := 0
		for _, err := range s.Watch(s.ctx, callboard.Wait{Condition: "position.x < 1", Robot: "r0"}) {
			must(0, err)
			count++
		}
		fmt.Print(count, " ")
		printCode(s.Sleep(s.ctx, "r0", time.Second))
		printCode(s.Velocity(s.ctx, "r0", callboard.Velocity{Forward: 1}))
		printCode(s.Stop(s.ctx, "r0"))
	},
	"uncaught": func(script) {
		callboard.Main(callboard.Config{}, func(ctx context.Context, c *callboard.Client) error {
			return fmt.Errorf("sleeping: %w", c.Sleep(ctx, "r0", time.Minute))
		})
	},
	"joined-crash": func(script) {
		callboard.Main(callboard.Config{}, func(ctx context.Context, c *callboard.Client) error {
			return errors.Join(c.Sleep(ctx, "r0", time.Minute), errors.New("the goal was not reached"))
		})
	},
	"late-crash": func(s script) { log.Fatal(s.Sleep(s.ctx, "r0", time.Minute)) },
	"repeat": func(s script) {
		for range 4 {
			must(s.WaitUntil(s.ctx, callboard.Wait{Condition: "position.x < 1", Robot: "r0"}))
		}
		s.print("r0", "time")
	},
	"nested": func(s script) {
		count := 0
		for _, err := range s.Watch(s.ctx, callboard.Wait{Condition: "position.x < 1", Robot: "r0", Timeout: time.Second}) {
			must(0, err)
			if count++; count == 1 {
				must(0, s.Sleep(s.ctx, "r0", 3*time.Second))
			}
		}
		fmt.Print(count, " ")
	},
	"crash": func(s script) {
		must(0, s.Sleep(s.ctx, "r0", time.Second))
		os.Exit(1)
	},
}

type script struct {
	*callboard.Client
	ctx context.Context
}

func (s script) drive(robot string) {
	must(0, s.Velocity(s.ctx, robot, callboard.Velocity{Forward: 0.5}))
}

func (s script) print(robot, expression string) {
	fmt.Printf("%.3g ", must(s.Read[float64](s.ctx, robot, expression)))
}

func printCode(err error) {
	if e, ok := errors.AsType[*callboard.Error](err); ok {
		fmt.Print(e.Code, " ")
	} else {
		fmt.Print(err, " ")
	}
}

// runScript runs one for 5 s, with a command timeout of 0.3 s. It returns its output, and where its robots end.
func runScript(t *testing.T, name string) (string, error) {
	const text = `position(name "r0" localization "gps") position(name "r1" localization "gps" pose [0 3 0 0])`
	file, problems := worldfile.Load(func(string) ([]byte, error) { return []byte(text), nil }, "two.world")
	world := must(sim.New(sim.Config{World: must(file, problems.First())}))
	stepper := must(simdriver.NewStepper(simdriver.Config{World: world}, "two", nil))
	var out strings.Builder
	settings := func(string) config.Robot { return config.Robot{CommandTimeout: 0.3} }
	c := must(Start(Config{Command: as(name), Output: &out, Stepper: stepper, Interval: world.Interval(), Settings: settings}))
	err := c.Await(t.Context())
	for i := 0; i < 50 && err == nil; i++ {
		stepper.Step(receiver{c})
		c.Stepped(world.Time().Seconds(), i == 49)
		err = c.Await(t.Context())
	}
	c.Close()
	if count, first := c.Refusals(); count > 0 {
		t.Errorf("%d calls were refused, the first %s", count, first)
	}
	if c.waiters.warning != "" {
		out.WriteString("unrepeatable ")
	}
	return fmt.Sprintf("%s-> %.3g %.3g", out.String(), world.Find("r0").Pose().X, world.Find("r1").Pose().X), err
}

// A reading shows where its robot was before that step, as in Stage.
func TestCallsAdvanceTheWorld(t *testing.T) {
	for name, want := range map[string]string{
		"sleep":       "0.95 -> 1 0",
		"wait":        "1.6 1.6 -> 0.8 0",
		"poll":        "0 0.1 0.05 0.2 0.1 0.3 -> 0.15 0",
		"compare":     "0.8 -> 0.85 0",
		"timeout":     "timeout 1 -> 0 0",
		"blind":       "blind blind -> 0 0",
		"interrupted": "<nil> interrupted <nil> -> 0.15 0",
		"repeat":      "0.2 -> 0 0",
		"watches":     "ended -> 0 0",
		"nested":      "10 -> 0 0",
		"end":         "50 ended ended <nil> -> 0 0",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got, err := runScript(t, name); got != want || err != nil {
				t.Errorf("got %q and the error %v; expected %q", got, err, want)
			}
		})
	}
}

// Tasks are told apart by the wall clock, so a busy machine may give the warning instead.
func TestTasksShareARun(t *testing.T) {
	if got, err := runScript(t, "tasks"); err != nil || got != "-> 0.6 1" && !strings.HasPrefix(got, "unrepeatable") {
		t.Errorf("got %q and the error %v", got, err)
	}
}

func TestOnlyEndedIsNoCrash(t *testing.T) {
	for name, want := range map[string]string{
		"uncaught": "<nil>", "crash": "status 1 at 1 s", "late-crash": "must exit with status 0", "joined-crash": "status 1 after the last step",
	} {
		if _, err := runScript(t, name); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: the error is %v; expected %s", name, err, want)
		}
	}
}

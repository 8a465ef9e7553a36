package rig

import (
	"context"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const stopRule = "[[rule]]\nname = 'stop'\nwhen = 'laser.front < 1'\nlimit.forward = 0\n"

// Each topology returns the broker that a client uses.
var topologies = map[string]func(r *Rig, tables string) *Broker{
	"one":    func(r *Rig, tables string) *Broker { return r.Broker("b", tables) },
	"linked": func(r *Rig, tables string) *Broker { return r.Row("", tables)[0] },
	"pair": func(r *Rig, tables string) *Broker {
		pair := r.Pair(PairConfig{Text: tables, HasWitness: true})
		return pair.Sides[pair.AwaitSync()]
	},
}

func TestRuleStopsARobotBeforeAWall(t *testing.T) {
	for name, start := range topologies {
		for rules, want := range map[string]float64{"": 5, stopRule: 2} {
			t.Run(name, func(t *testing.T) {
				Simulate(t, func(t *testing.T) {
					r := Of(t)
					robot := &Robot{Lasers: 1, Wall: 3}
					broker := start(r, r.Player(robot).Table("r0")+rules)
					time.Sleep(3 * time.Second)
					r.Must(Drive(r.Client(broker), "r0", 0.5, 10*time.Second))
					time.Sleep(12 * time.Second)
					if math.Abs(robot.X()-want) > 0.03 || !robot.IsStopped() {
						t.Errorf("the robot is at %.3f m after %v, want %v m", robot.X(), robot.Speeds(), want)
					}
				})
			})
		}
	}
}

// A broker that shuts down stops the robot. A killed one must get no such chance.
func TestKilledBrokerSendsNothing(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		r := Of(t)
		robot := &Robot{}
		broker := r.Broker("b", r.Player(robot).Table("r0"))
		broker.AwaitRobots(1)
		r.Must(Drive(r.Client(broker), "r0", 0.5, time.Second))
		broker.Kill()
		time.Sleep(10 * time.Second)
		if robot.X() < 4.9 {
			t.Errorf("the robot stopped at %.2f m without a broker", robot.X())
		}
		broker.Start()
		r.Until("the robot stands", robot.IsStopped)
	})
}

func TestKilledProcessWritesNothing(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		r := Of(t)
		dir := t.TempDir()
		file := filepath.Join(dir, "state")
		r.Must(os.WriteFile(file, []byte("running"), 0o600))
		began := time.Now()
		r.Spawn(dir, func(ctx context.Context, _ *Process) error {
			<-ctx.Done()
			time.Sleep(time.Second)
			return os.WriteFile(file, []byte("closed"), 0o600)
		}).Kill()
		if time.Since(began) > 0 {
			t.Errorf("the kill took %v", time.Since(began))
		}
		successor := r.Spawn(dir, func(context.Context, *Process) error {
			time.Sleep(2 * time.Second)
			text, err := os.ReadFile(file)
			if string(text) != "running" {
				t.Errorf("the successor reads %q", text)
			}
			return err
		})
		r.Must(successor.Wait())
	})
}

// redialTimes returns when a port that hangs up on everyone is dialled.
func redialTimes(t *testing.T, seed string, start func(r *Rig, address string)) (times []time.Time) {
	t.Setenv("CALLBOARD_SEED", seed)
	Simulate(t, func(t *testing.T) {
		r := Of(t)
		address := r.FreeAddress()
		start(r, address)
		listener, err := r.Listen(address)
		r.Must(err)
		for range 8 {
			conn, err := listener.Accept()
			r.Must(err)
			times = append(times, time.Now())
			conn.Close()
		}
	})
	return times
}

func TestJitterFollowsTheSeed(t *testing.T) {
	for name, start := range map[string]func(r *Rig, address string){
		"robot": func(r *Rig, address string) { r.Broker("a", PlayerTable(address, "r0")) },
		"link": func(r *Rig, address string) {
			r.Broker("a", "[registry]\nmode = 'every'\n"+neighbourTable("b", address))
		},
		"client": func(r *Rig, address string) {
			broker := r.Serve(r.configureAt(address, "a", ""))
			r.Client(broker)
			broker.Kill()
		},
	} {
		t.Run(name, func(t *testing.T) {
			first := redialTimes(t, "1", start)
			if again := redialTimes(t, "1", start); !slices.EqualFunc(first, again, time.Time.Equal) {
				t.Errorf("one seed gave %v, and then %v", first, again)
			}
			if other := redialTimes(t, "2", start); slices.EqualFunc(first, other, time.Time.Equal) {
				t.Errorf("two seeds gave %v", first)
			}
		})
	}
}

// A goroutine that waits for a mutex stops the simulated clock.
func TestWatchdogEndsAStuckSimulation(t *testing.T) {
	const isChild = "CALLBOARD_TEST_STUCK"
	if os.Getenv(isChild) != "" {
		startWatchdog(t.Name(), 100*time.Millisecond)
		synctest.Test(t, func(*testing.T) {
			var mu sync.Mutex
			mu.Lock()
			time.AfterFunc(time.Second, mu.Unlock)
			mu.Lock()
		})
		return
	}
	child := exec.Command(os.Args[0], "-test.run", t.Name(), "-test.timeout", "1m")
	child.Env = append(os.Environ(), isChild+"=1")
	output, err := child.CombinedOutput()
	if err == nil || !strings.Contains(string(output), t.Name()+" has run for 100ms of real time") {
		t.Errorf("the test ended with %v:\n%s", err, output)
	}
}

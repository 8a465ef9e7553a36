//go:build unix

package mainjob

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/soaktest"

	"github.com/google/go-cmp/cmp"
)

// writeStepLog writes steps.log, in which a robot has two position devices. Step i has the time and the x of i/10.
func writeStepLog(r *commandtest.ReloadRig, steps int) {
	var text strings.Builder
	text.WriteString("## Player version 3.0.2\n## File version 0.3.0\n")
	text.WriteString("0.100 16777343 6665 position2d 00 004 001 -00.040 +00.000 +0.000 +00.440 +00.380\n")
	for i := 1; i <= steps; i++ {
		for index := range 2 {
			fmt.Fprintf(&text, "%.3f 16777343 6665 position2d %02d 001 001 %.3[1]f 0 0 1 0 0 0\n", float64(i)/10, index)
		}
	}
	r.WriteFile("steps.log", text.String())
}

// servedReplay is a replay with a broker that has a gateway.
type servedReplay struct {
	replay          *commandtest.LineLog
	broker          *commandtest.Reloadable
	flag            string // --broker
	direct, gateway string // addresses of the robot
}

func serveStepLog(r *commandtest.ReloadRig, steps int, flags ...string) servedReplay {
	writeStepLog(r, steps)
	s := servedReplay{gateway: r.Address()}
	_, s.replay = r.Start(append([]string{"replay", "steps.log", "--listen", "127.0.0.1:0", "--speed", "max"}, flags...)...)
	listen := r.Address()
	s.flag = "--broker=ws://" + listen + "/ws"
	s.direct = s.replay.Await(1, `player://(\S+) `)
	s.broker = r.Serve("b", listen, s.configuration())
	s.broker.Await(1, "robot up")
	return s
}

func (s servedReplay) configuration() string {
	return fmt.Sprintf("[gateway]\nlisten = %q\n[[player]]\nrobot = 'r'\naddress = %q\n", s.gateway, s.direct)
}

func TestReplayWaitsForItsFirstConsumer(t *testing.T) {
	const steps = 30
	for name, consume := range map[string]func(*commandtest.ReloadRig, servedReplay){
		"pause off": func(r *commandtest.ReloadRig, s servedReplay) { r.Succeed("send", "r", "pause", "off", s.flag) },
		"subscription": func(r *commandtest.ReloadRig, s servedReplay) {
			r.PrintsText(" 0.100 ", "watch", "position.x > 0", "--count", "1", "--timeout", "9", s.flag)
		},
		"second subscription of a program": func(_ *commandtest.ReloadRig, s servedReplay) {
			c := s.broker.Client("")
			c.Subscribe("first", "r", "position.x < 0")
			time.Sleep(500 * time.Millisecond)
			c.Subscribe("second", "r", "position.x < 0.15")
			c.State(1, "second", true)
		},
		"rule": func(_ *commandtest.ReloadRig, s servedReplay) {
			s.broker.Reload(s.configuration() + "[[rule]]\nname = 'far'\nwhen = 'position.x > 2'\nexpect = 'never'\n")
		},
		"recorder": func(r *commandtest.ReloadRig, s servedReplay) {
			r.Succeed("record", "-o", filepath.Join(r.Dir, "copy.mcap"), "--duration", "4", "--plain", s.flag)
			r.PrintsText(" 0.100 ", "query", "copy.mcap", "position.x < 0.15")
		},
		"ROS program": func(_ *commandtest.ReloadRig, s servedReplay) {
			c := s.broker.Dial("/rosbridge", nil)
			c.Send(`{"op":"subscribe","topic":"/r/odom_0"}`)
			c.Await(1, `"x":0\.1,`)
		},
		"gateway program": func(r *commandtest.ReloadRig, s servedReplay) { newPullProgram(r, s.gateway).expectSteps(steps, nil) },
		"direct program":  func(r *commandtest.ReloadRig, s servedReplay) { newPullProgram(r, s.direct).expectSteps(steps, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := commandtest.NewReloadRig(t)
				s := serveStepLog(r, steps)
				r.Start("watch", "position.x > 0", "--robot", "other", s.flag)
				time.Sleep(time.Minute)
				s.replay.Await(1, "waiting for a subscription")
				s.replay.Lacks("finished")
				r.PrintsText("it is waiting for a subscription; start it now with: callboard send r pause off", "status", s.flag)
				consume(r, s)
				s.replay.Await(1, "finished: 60 messages")
				s.broker.Shows("/api/robots", "replay_waiting", false)
			})
		})
	}
}

func TestLoopingReplayStartsAtOnce(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := serveStepLog(commandtest.NewReloadRig(t), 30, "--loop", "--speed", "1")
		s.broker.Shows("/api/robots", `"readings":[1-9]`, true)
	})
}

func TestSubscriptionLeavesAReplayPaused(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		s := serveStepLog(r, 30, "--paused")
		s.broker.Client("").Subscribe("any", "r", "position.x > 0")
		time.Sleep(time.Minute)
		s.replay.Lacks("finished|waiting for")
		r.PrintsText("it is paused", "status", s.flag)
	})
}

// TestWatchOfAReplayEqualsQuery holds the law that record, replay and watch give each robot what query gives it.
func TestWatchOfAReplayEqualsQuery(t *testing.T) {
	first := soaktest.FirstSeed(t)
	for seed := first; seed < first+soaktest.Count(t, 60); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := commandtest.NewReloadRig(t)
				random := rand.New(rand.NewPCG(seed, 0))
				file := recordRandomFleet(r, random)
				replay, brokerFlag := serveRandomReplay(r, random, file)
				time.Sleep(time.Duration(random.IntN(5000)) * time.Millisecond)

				asked := oneOf(random,
					[]string{"position.speed >= 0", "--select", "v=pose.x"},
					[]string{"laser.count > 0", "--select", "v=laser.min"},
					[]string{"position.speed >= 0", "--trigger", "rising", "--for", "0.3", "--select", "v=position.yaw"},
					[]string{"avg_over(position.speed, 1) >= 0", "--select", "v=avg_over(position.speed, 1)"},
					[]string{"nearest.distance < 999", "--select", "v=nearest.distance"})
				_, watch := r.Start(append([]string{"watch", "--json", brokerFlag}, asked...)...)
				replay.Await(1, "finished")
				time.Sleep(3 * time.Second)

				want := notificationsByRobot(r, r.Succeed(append([]string{"query", file, "--json"}, asked...)...))
				got := notificationsByRobot(r, watch.Await(1, `(?s).*`))
				if diff := cmp.Diff(want, got); diff != "" || len(want) == 0 {
					t.Errorf("%s in %s matches %d robots (-query +watch):\n%.1500s", asked, file, len(want), diff)
				}
			})
		})
	}
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// recordRandomFleet records simulated robots, directly or through a broker, and returns the file's name.
func recordRandomFleet(r *commandtest.ReloadRig, random *rand.Rand) string {
	robots := oneOf(random, 2, 3, 12)
	simulator, log := r.Start("sim", "--robots", fmt.Sprint(robots), "--wander", "--seed", fmt.Sprint(random.IntN(1000)+1), "--listen", "127.0.0.1:0")
	defer func() { r.Must(simulator.Signal(syscall.SIGTERM)) }()
	tables := replayTables(log, robots)
	r.WriteFile("fleet.toml", tables)
	source := []string{"--config", "fleet.toml"}
	if oneOf(random, false, true) {
		listen := r.Address()
		broker := r.Serve("live", listen, tables)
		defer func() { r.Must(broker.Process.Signal(syscall.SIGTERM)) }()
		commandtest.Until(r.T, "all robots are up", func() bool { return strings.Count(broker.Get("/api/robots"), `"state":"up"`) == robots })
		source = []string{"--broker", "ws://" + listen + "/ws"}
	}
	file := oneOf(random, "fleet.mcap", "fleet.log")
	r.Succeed(append([]string{"record", "-o", filepath.Join(r.Dir, file), "--duration", "2", "--plain"}, source...)...)
	return file
}

// serveRandomReplay replays a file into one of two linked brokers, and returns the flag --broker for either.
func serveRandomReplay(r *commandtest.ReloadRig, random *rand.Rand, file string) (replay *commandtest.LineLog, brokerFlag string) {
	path := filepath.Join(r.Dir, "robots.toml")
	_, replay = r.Start("replay", file, "--listen", "127.0.0.1:0", "--speed", oneOf(random, "1", "4", "max", "max"), "--write-config", path)
	replay.Await(1, "player://")
	robots, err := os.ReadFile(path)
	r.Must(err)
	links := []string{r.Address(), r.Address()}
	listens := []string{r.Address(), r.Address()}
	for i, own := range []string{string(robots), ""} {
		network := fmt.Sprintf("links = %q\n[registry]\nbroker = 'b0'\n", links[i]) + commandtest.NeighbourTable(fmt.Sprint("b", 1-i), links[1-i])
		r.Serve(fmt.Sprint("b", i), listens[i], network+own)
	}
	return replay, "--broker=ws://" + oneOf(random, listens...) + "/ws"
}

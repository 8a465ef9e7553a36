//go:build unix

package mainjob

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/commands/initcmd"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// fakeStage is a base that has real Stage's banner, and is scheduled as Stage schedules a model:
// each opening queues an update, and an update queues the next one only while the model is open.
type fakeStage struct {
	rig.Robot
	server    *rig.Player
	publisher server.Publisher
	stepTime  time.Duration // real time for 0.1 simulated seconds

	steps          atomic.Int64
	stepsPerUpdate atomic.Int64
	scheduled      atomic.Int64
	readings       atomic.Int64
	isOpen         atomic.Bool
	isPaused       atomic.Bool
}

func newFakeStage(t *testing.T, stepTime time.Duration) *fakeStage {
	s := &fakeStage{Robot: rig.Robot{Driver: "stage"}, stepTime: stepTime}
	s.stepsPerUpdate.Store(1)
	s.server = rig.Of(t).PlayerWith(server.Config{Drivers: []server.Driver{s}, Version: "3.1.0", Clock: s.clock})
	return s
}

func (s *fakeStage) clock() float64 { return 1 + float64(s.steps.Load())/10 }

func (s *fakeStage) Attach(p server.Publisher) { s.publisher = p }

func (s *fakeStage) Close(player.Addr) { s.isOpen.Store(false) }

func (s *fakeStage) Open(a player.Addr) error {
	s.isOpen.Store(true)
	s.scheduled.Add(1)
	return s.Robot.Open(a)
}

func (s *fakeStage) Run(ctx context.Context) error {
	for ticks := time.Tick(s.stepTime); ctx.Err() == nil; <-ticks {
		if s.isPaused.Load() {
			continue
		}
		step := s.steps.Add(1)
		if step%s.stepsPerUpdate.Load() != 0 {
			continue
		}
		if !s.isOpen.Load() {
			s.scheduled.Store(0)
		}
		for range s.scheduled.Load() {
			s.publisher.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, s.clock(), &iface.Position2DData{})
			s.readings.Add(1)
		}
	}
	return nil
}

// awaitReadings returns between two steps, once the model has sent count more readings.
func (s *fakeStage) awaitReadings(count int64) {
	last := s.readings.Load() + count
	for s.readings.Load() < last {
		time.Sleep(s.stepTime / 4)
	}
}

// requireOneUpdatePerStep fails if the model is silent, or if its readings are duplicated.
func (s *fakeStage) requireOneUpdatePerStep(t *testing.T) {
	t.Helper()
	if updates := s.scheduled.Load(); updates != 1 || !s.isOpen.Load() {
		t.Fatalf("the model has %d updates per step, want 1", updates)
	}
}

func (s *fakeStage) pause() {
	s.isPaused.Store(true)
	s.server.Cable.Stall()
}

// moveMouse makes the paused server answer for a while, without a step.
func (s *fakeStage) moveMouse() {
	s.server.Cable.Resume()
	time.Sleep(5 * time.Second)
	s.server.Cable.Stall()
}

func (s *fakeStage) resume() {
	s.moveMouse()
	s.isPaused.Store(false)
	s.server.Cable.Resume()
	time.Sleep(5 * time.Second)
}

// serveStage starts a broker, and returns a function that runs a command against it.
func serveStage(r *commandtest.ReloadRig, stage *fakeStage, rules string) (broker commandtest.RunningCommand, log *commandtest.LineLog, ask func(...string) string) {
	r.WriteFile("stage.toml", stage.server.Table("r0")+rules)
	address := r.Address()
	broker, log = r.Start("serve", "--config", "stage.toml", "--listen", address, "--data", r.TempDir())
	time.Sleep(3 * time.Second)
	return broker, log, func(args ...string) string {
		return string(r.Finish(append(args, "--broker", "ws://"+address+"/ws")...))
	}
}

// startBroker is serveStage without the wait for the first readings.
func startBroker(r *commandtest.ReloadRig, stage *fakeStage) *commandtest.LineLog {
	r.WriteFile("stage.toml", stage.server.Table("r0"))
	_, log := r.Start("serve", "--config", "stage.toml", "--listen", r.Address(), "--data", r.TempDir())
	return log
}

func requireText(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Fatalf("%q is missing from:\n%s", want, got)
	}
}

func TestPausedStageKeepsItsConnection(t *testing.T) {
	const rule = "[[rule]]\nname = 'stall'\nwhen = 'position.stall'\nlimit = { speed = 0.1 }\n"
	for _, pause := range []time.Duration{3 * time.Second, 14 * time.Second, 2 * time.Minute} {
		rig.Simulate(t, func(t *testing.T) {
			stage := newFakeStage(t, time.Second/10)
			_, _, ask := serveStage(commandtest.NewReloadRig(t), stage, rule)
			openedAt := stage.OpenedAt()
			ask("send", "r0", "velocity", "0.05", "0", "0")

			stage.pause()
			time.Sleep(pause)
			requireText(t, ask("why", "r0"), "may be paused")
			requireText(t, ask("why", "r0", "stall"), "may be paused")
			requireText(t, ask("status"), "blind")
			requireText(t, ask("status"), "may be paused")
			requireText(t, ask("send", "r0", "stop"), "takes effect when Stage resumes")
			requireText(t, ask("send", "r0", "velocity", "0.07", "0", "0"), "only stops are sent")
			stage.moveMouse()
			requireText(t, ask("send", "r0", "velocity", "0.07", "0", "0"), "only stops are sent")
			stage.resume()

			if stage.scheduled.Load() != 1 || !stage.OpenedAt().Equal(openedAt) {
				t.Errorf("after %v, the model was reopened, and has %d updates per step", pause, stage.scheduled.Load())
			}
			if !stage.HasMoved() || !stage.IsStopped() || slices.Contains(stage.Speeds(), 0.07) {
				t.Errorf("after %v, the robot got %v; want only a stop during the pause", pause, stage.Speeds())
			}
			ask("send", "r0", "velocity", "0.3", "0", "0")
			rig.Of(t).Until("the robot drives without a limit", func() bool { return stage.Speed() == 0.3 })
		})
	}
}

func TestOnlyMotionsFromBeforeAPauseContinue(t *testing.T) {
	for isSentInPause, want := range map[bool]float64{false: 0.2, true: 0} {
		rig.Simulate(t, func(t *testing.T) {
			stage := newFakeStage(t, time.Second/10)
			_, _, ask := serveStage(commandtest.NewReloadRig(t), stage, "")
			ask("send", "r0", "velocity", "0.2", "0", "0")
			time.Sleep(time.Second)
			stage.pause()
			if isSentInPause {
				ask("send", "r0", "velocity", "0.5", "0", "0")
			}
			time.Sleep(14 * time.Second)
			stage.resume()
			if stage.Speed() != want {
				t.Errorf("the robot got %v, want %v in the end", stage.Speeds(), want)
			}
		})
	}
}

func TestBrokerRestartsWhileStageIsPaused(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		stage := newFakeStage(t, time.Second/10)
		first, _, _ := serveStage(r, stage, "")
		stage.pause()
		r.Must(first.Signal(syscall.SIGTERM))
		commandtest.AwaitExit(first)
		_, _, ask := serveStage(r, stage, "")
		stage.resume()
		if updates := stage.scheduled.Load(); updates != 1 {
			t.Errorf("the model has %d updates per step, want 1", updates)
		}
		ask("send", "r0", "velocity", "0.3", "0", "0", "1")
		time.Sleep(2 * time.Second)
		if !stage.HasMoved() || !stage.IsStopped() {
			t.Errorf("the robot got %v, want a motion and its stop", stage.Speeds())
		}
	})
}

func TestBrokerReopensAModelThatAnotherClientClosed(t *testing.T) {
	// A single reading does not show the model's interval.
	for readings, limit := range map[int64]time.Duration{1: 11 * time.Second, 2: 3 * time.Second, 4: 3 * time.Second, 10: 3 * time.Second} {
		t.Run(fmt.Sprint(readings, " readings"), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				stage := newFakeStage(t, time.Second/10)
				log := startBroker(commandtest.NewReloadRig(t), stage)
				for exit := 1; exit <= 3; exit++ { // the later clients exit just after the reopening
					stage.awaitReadings(readings)
					stage.Close(player.Addr{})
					closedAt := time.Now()
					rig.Of(t).Until("the model is reopened", stage.isOpen.Load)
					if silence := time.Since(closedAt); silence > limit {
						t.Errorf("exit %d: the model was reopened after %v, want at most %v", exit, silence, limit)
					}
					log.Await(exit, "robot away")
				}
				time.Sleep(time.Minute)
				stage.requireOneUpdatePerStep(t)
				log.Await(4, "robot up")
			})
		})
	}
}

func TestPauseInTheFirstSecondReopensNothing(t *testing.T) {
	for _, readings := range []int64{1, 2, 4} {
		for _, pause := range []time.Duration{time.Second, 3 * time.Second, time.Minute} {
			rig.Simulate(t, func(t *testing.T) {
				stage := newFakeStage(t, time.Second/10)
				startBroker(commandtest.NewReloadRig(t), stage)
				stage.awaitReadings(readings)
				openedAt := stage.OpenedAt()
				stage.pause()
				time.Sleep(pause)
				stage.resume()
				time.Sleep(time.Minute)
				if !stage.OpenedAt().Equal(openedAt) {
					t.Errorf("a pause of %v after %d readings reopened the model", pause, readings)
				}
				stage.requireOneUpdatePerStep(t)
			})
		}
	}
}

func TestSlowModelIsNotReopened(t *testing.T) {
	for _, stepsPerUpdate := range []int64{10, 25, 60, 90} {
		rig.Simulate(t, func(t *testing.T) {
			stage := newFakeStage(t, time.Second/10)
			stage.stepsPerUpdate.Store(stepsPerUpdate)
			log := startBroker(commandtest.NewReloadRig(t), stage)
			time.Sleep(5 * time.Minute)
			log.Lacks("robot away")
			stage.requireOneUpdatePerStep(t)
		})
	}
}

// Such a model is reopened until its interval is known, and each reopening adds an update.
func TestIntervalOfAVerySlowModelIsLearned(t *testing.T) {
	for _, c := range []struct {
		stepsPerUpdate, maxUpdates int64
		timesAway                  int
	}{
		{stepsPerUpdate: 120, timesAway: 1, maxUpdates: 2},
		// The second reading of these follows a reopening, as that of a closed model would.
		{stepsPerUpdate: 108, timesAway: 2, maxUpdates: 3},
		{stepsPerUpdate: 308, timesAway: 2, maxUpdates: 5},
	} {
		rig.Simulate(t, func(t *testing.T) {
			stage := newFakeStage(t, time.Second/10)
			stage.stepsPerUpdate.Store(c.stepsPerUpdate)
			log := startBroker(commandtest.NewReloadRig(t), stage)
			time.Sleep(5 * time.Minute)
			timesAway := len(log.Find("robot away"))
			if updates := stage.scheduled.Load(); timesAway != c.timesAway || updates > c.maxUpdates {
				t.Errorf("%+v: the robot was away %d times, and has %d updates", c, timesAway, updates)
			}
			log.Await(1, "declare its period")
		})
	}
}

func TestInitOpensNoDevice(t *testing.T) {
	stage := newFakeStage(t, time.Second/10)
	devices, err := initcmd.AskServer(t.Context(), stage.server.Address)
	if err != nil || len(devices) != 1 {
		t.Fatalf("got the devices %v and the error %v, want the base", devices, err)
	}
	if !stage.OpenedAt().IsZero() {
		t.Error("the base was opened, so Stage would stop it for other clients")
	}
}

func TestRecordWarnsOfStage(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		record := func(address string) *commandtest.LineLog {
			_, log := r.Start("record", "-o", filepath.Join(t.TempDir(), "run.mcap"), "--player", "r0="+address)
			time.Sleep(3 * time.Second)
			return log
		}
		record(newFakeStage(t, time.Second/10).server.Address).Await(1, "Stage stops the readings of other programs.*--broker")
		simulator := rig.Of(t).Player(&rig.Robot{Driver: "stage"})
		record(simulator.Address).Lacks("--broker")
	})
}

func TestServeWarnsOfStage(t *testing.T) {
	const warning = "Stage stops the readings of other programs.*--gateway"
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		second := newFakeStage(t, time.Second/10)
		_, log, _ := serveStage(r, newFakeStage(t, time.Second/10), second.server.Table("r1"))
		if got := len(log.Find(warning)); got != 1 {
			t.Errorf("%d warnings for two servers, want 1", got)
		}
	})
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		simulator := rig.Of(t).Player(&rig.Robot{Driver: "stage"})
		_, log := r.Start("serve", "--player", "r0="+simulator.Address, "--listen", r.Address(), "--data", r.TempDir())
		log.Await(1, "robot up")
		time.Sleep(3 * time.Second)
		log.Lacks(warning)
	})
}

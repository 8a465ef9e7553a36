package matrixtest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/robots/why"
	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

func duration(seconds float64) time.Duration { return time.Duration(math.Round(seconds * 1e9)) }
func sleep(seconds float64)                  { time.Sleep(duration(seconds)) }

// world is one run of a situation.
type world struct {
	*rig.Rig
	situation
	deployment
	robots    []*robot
	publisher *publisher // or nil
	began     atomic.Pointer[time.Time]
	outage    float64 // s that the present interruption lasts
}

func newWorld(t *testing.T, top topology, s situation) *world {
	const warmUp = 1500 * time.Millisecond
	w := &world{Rig: rig.Of(t), situation: s}
	if w.IsSimulated() {
		w.TB = inMemory{t}
	}
	for i, route := range s.routes {
		r := newRobot(w, fmt.Sprint("r", i), route)
		w.robots = append(w.robots, r)
		phase := 0.013 + 0.017*float64(i) // events of one instant would have no fixed order
		if s.isROS {
			serveROS(r, phase)
		} else {
			servePlayer(r, phase)
		}
	}
	w.deploy(top)
	w.awaitRobots()
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
	w.began.Store(new(time.Now().Add(warmUp)))
	if s.publishes != nil {
		w.publisher = startPublisher(w, s.publishes)
	}
	for _, r := range w.robots {
		if s.usesGateway {
			startGatewayProgram(r)
		} else if !s.isROS && r.asks > 0 {
			startController(r)
		}
	}
	return w
}

// inMemory keeps stores off the disk where it can, because syncs would take most of the time.
type inMemory struct{ testing.TB }

func (t inMemory) TempDir() string {
	dir, err := os.MkdirTemp("/dev/shm", "callboard-matrix")
	if err != nil {
		return t.TB.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// now returns the s since the controllers began. It is negative before.
func (w *world) now() float64 {
	if began := w.began.Load(); began != nil {
		return time.Since(*began).Seconds()
	}
	return -1
}

func (w *world) sleepUntil(second float64) { sleep(second - w.now()) }

func (w *world) playEvents() {
	for _, e := range w.events {
		w.sleepUntil(e.at)
		e.do(w)
	}
}

// repeat calls a function until the test ends. Times are in s.
func (w *world) repeat(phase, interval float64, do func()) {
	w.Go(func(context.Context) error {
		sleep(phase)
		for ticks := time.Tick(duration(interval)); w.Context().Err() == nil; <-ticks {
			do()
		}
		return nil
	})
}

// send is callboard send, by an operator who waits until the robot is connected.
func (w *world) send(r *robot, command string, args ...any) {
	c := w.connect(nil)
	var err error
	isSent := w.Eventually(func() bool {
		_, err = c.Command(w.Context(), callboard.Command{Robot: r.truth().name, Name: command, Args: args})
		return err == nil
	})
	if !isSent {
		w.Fatalf("%s: %v", command, err)
	}
}

// why returns the first answer that a broker gives about a robot's motion.
func (w *world) why(r *robot) why.Answer { return w.whyNamed(r.truth().name) }

func (w *world) whyNamed(name string) why.Answer {
	question, err := json.Marshal(why.Question{Robot: name})
	w.Must(err)
	for _, b := range w.brokers {
		response, err := w.HTTP().Post(b.URL+"/api/why", "application/json", bytes.NewReader(question))
		if err != nil {
			continue
		}
		var answer why.Answer
		err = json.NewDecoder(response.Body).Decode(&answer)
		response.Body.Close()
		if err == nil && answer.Summary != "" {
			return answer
		}
	}
	return why.Answer{Summary: "no broker answers"}
}

var remedyCommand = regexp.MustCompile(`send '?(\w+)'? (set_odometry|forget|release)`)

// applyRemedy sends the first command that why names, and reports whether there was one.
func (w *world) applyRemedy(stuck *robot) bool {
	for _, reason := range w.why(stuck).Reasons {
		text := strings.ReplaceAll(reason.Remedy+" "+reason.Message, "ROBOT", stuck.truth().name)
		match := remedyCommand.FindStringSubmatch(text)
		for _, r := range w.robots {
			if match == nil || match[1] != r.truth().name {
				continue
			}
			if command := match[2]; command == "set_odometry" {
				w.send(r, command, r.truth().travel, 0, 0)
			} else {
				w.send(r, command)
			}
			return true
		}
	}
	return false
}

//go:build unix

package experiment

import (
	"context"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/systemtest"
)

// The robot's nose is 0.35 m from a wall.
const nearWall = `position ( name "r0" size [0.4 0.4 0.25]
  ranger ( pose [0 0 -0.1 0] size [0.1 0.1 0.1] sensor ( range [0 8] fov 180 samples 181 ) ) )
model ( size [0.2 4 1] pose [0.65 0 0 0] )`

// dozeTime is the pause of the programs under test, in which their robot covers 0.5 m.
const dozeTime = 500 * time.Millisecond

// dozingProgram drives at 1 m/s, brakes near the wall, and sleeps after each command.
func dozingProgram() {
	c := ownRobot()
	for speed := 1.0; ; {
		c.velocity(speed, 0)
		time.Sleep(dozeTime)
		c.read()
		if c.ahead < 0.5 {
			speed = 0
		}
	}
}

// dozingController drives at 1 m/s for one of its steps, and sleeps in the later ones.
func dozingController() {
	ctx := context.Background()
	c, err := callboard.Dial(ctx, callboard.Config{})
	must(err)
	defer c.Close()
	for step, err := range c.Steps(ctx) {
		must(err)
		if step.Number == 1 {
			step.Velocity("r0", 1, 0, 0)
			continue
		}
		time.Sleep(2 * dozeTime)
		step.Velocity("r0", 0, 0, 0)
	}
}

func TestSleepingControllerCrashesOnlyInRealTime(t *testing.T) {
	systemtest.Require(t)
	for name, program := range map[string]*Player{"doze": {}, "doze-native": nil} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := Config{Scenario: in(testWorld(t, nearWall)), Seeds: []uint64{1}, Duration: 800 * time.Millisecond, Controller: playerProgram(name), Player: program}
			r, text := runOne(t, c)
			if r.Outcome != Pass || r.Collisions != 0 || !strings.Contains(text, "a real robot would not: use --realtime") {
				t.Errorf("in lockstep: got %+v, want a warning and no collision", r)
			}
			c.Realtime = true
			c.Duration = 3 * time.Second
			r, text = runOne(t, c)
			if r.Outcome != Pass || r.Collisions == 0 || strings.Contains(text, "use --realtime") {
				t.Errorf("in real time: got %+v, want a collision and no warning", r)
			}
		})
	}
}

func TestRealtimeOutcomes(t *testing.T) {
	systemtest.Require(t)
	for behaviour, want := range map[string]Outcome{"": Pass, "forward": Pass, "push": Pass, "leave": Pass, "crash": Error, "hang": Timeout} {
		t.Run(behaviour, func(t *testing.T) {
			t.Parallel()
			c := withPlayer(t, "")
			c.Realtime = true
			c.Duration = 1500 * time.Millisecond
			if behaviour != "" {
				c.Controller = playerProgram(behaviour)
			}
			if want != Pass {
				c.Duration = time.Minute
			}
			if want == Timeout {
				c.Timeout = 2 * time.Second
			}
			r, text := runOne(t, c)
			if r.Outcome != want || r.Took < 900*time.Millisecond || strings.Contains(text, "repeatable") {
				t.Errorf("got %s after %v, want %s: %s", r.Outcome, r.Took, want, text)
			}
		})
	}
}

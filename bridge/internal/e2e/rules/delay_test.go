package rules

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
)

const (
	streamingButton = "[robot.button]\npublished = true\ndevice.custom.period = 0.2\n"
	eventButton     = "[robot.button]\npublished = true\ndevice.custom.events = true\n"
	isPressed       = `other("button", custom.pressed)`
	lateReports     = "the reports of broker b0 arrive too late"
	drivePeriod     = 50 * time.Millisecond
)

func stopRule(when, settings string) string {
	return fmt.Sprintf("[[rule]]\nname = \"guard\"\nrobots = [\"r1\"]\nwhen = '%s'\nlimit = { speed = 0, turn = 0 }\n%s\n", when, settings)
}

// hall has r0 and a button at one broker, and r1 with a rule at another.
type hall struct {
	*rig.Rig
	far, near *rig.Broker
	robot     *rig.Robot // r1
	driver    *callboard.Client
	isPressed atomic.Bool
	delay     time.Duration // of the link, in each direction
}

// remoteInput is something at the far broker that a rule reads.
type remoteInput struct {
	name     string
	button   string // its declaration
	rule     string
	isParked bool // r0
	// isForwarded: the button's program is connected to the far broker, but the near one has its robot.
	isForwarded bool
	why         string
}

func remoteInputs() []remoteInput {
	return []remoteInput{
		{name: "stream", button: streamingButton, rule: stopRule(isPressed, "timeout = 1"), why: lateReports},
		{name: "default timeout", button: streamingButton, rule: stopRule(isPressed, ""), why: lateReports},
		{name: "latch", button: streamingButton, rule: stopRule(isPressed, "timeout = 1\nlatch = true"), why: lateReports},
		{name: "event", button: eventButton, rule: stopRule(isPressed, ""), why: lateReports},
		{name: "event latch", button: eventButton, rule: stopRule(isPressed, "latch = true"), why: lateReports},
		{name: "forwarded", button: streamingButton, rule: stopRule(isPressed, "timeout = 1\nlatch = true"), isForwarded: true, why: "button"},
		{name: "forwarded stream", button: streamingButton, rule: stopRule(isPressed, "timeout = 1"), isForwarded: true, why: "button"},
		{name: "forwarded event", button: eventButton, rule: stopRule(isPressed, "latch = true"), isForwarded: true, why: "button"},
		{name: "pose", rule: stopRule("nearest.distance < 1", ""), why: lateReports},
		{name: "parked pose", rule: stopRule("nearest.distance < 1", ""), isParked: true, why: lateReports},
		{name: "fleet", rule: stopRule(`fleet_min(laser.min, "r0") < 1`, ""), why: lateReports},
	}
}

func newHall(t *testing.T, input remoteInput, delay time.Duration) *hall {
	h := &hall{Rig: rig.Of(t), robot: &rig.Robot{OnTreadmill: true}}
	other := &rig.Robot{Lasers: 1, Wall: 55}
	if !input.isParked {
		other.TurnRate = 0.1
	}
	other.Place(50)
	rules := input.button + input.rule
	brokers := h.Mesh(h.Player(other).Table("r0")+rules, h.Player(h.robot).Table("r1")+rules)
	h.far = brokers[0]
	h.near = brokers[1]
	h.near.AwaitRobots(2)
	h.setDelay(delay)
	if input.isForwarded {
		first := h.Client(h.near)
		h.Must(first.Publish(t.Context(), buttonReading(false)))
		first.Close()
	}
	if input.button != "" {
		h.publishButton(input.button == eventButton)
	}
	time.Sleep(4 * time.Second)
	h.driver = h.Client(h.near)
	h.Must(h.drive())
	time.Sleep(time.Second)
	return h
}

func buttonReading(isPressed bool) callboard.Reading {
	return callboard.Reading{Robot: "button", Fields: map[string]any{"pressed": isPressed}}
}

func (h *hall) publishButton(onlyChanges bool) {
	client := h.Client(h.far)
	h.Go(func(ctx context.Context) error {
		var last any
		for ticks := time.Tick(200 * time.Millisecond); ctx.Err() == nil; <-ticks {
			if now := h.isPressed.Load(); !onlyChanges || last != now {
				last = now
				_, _ = client.StartPublish(ctx, buttonReading(now)) // a lost reading blinds the rule
			}
		}
		return nil
	})
}

func (h *hall) drive() error { return rig.Drive(h.driver, "r1", 0.5, time.Hour) }

func (h *hall) setDelay(delay time.Duration) {
	h.delay = delay
	h.far.Cable.SetPath(h.near.Cable, memnet.Path{Delay: delay})
}

// growDelay is gradual, so that the link misses no heartbeat.
func (h *hall) growDelay(to time.Duration) {
	for h.delay < to {
		h.setDelay(h.delay + 50*time.Millisecond)
		time.Sleep(100 * time.Millisecond)
	}
}

func (h *hall) wantNeverStopped() {
	h.Helper()
	if speeds := h.robot.Speeds(); h.robot.Speed() == 0 || slices.Contains(speeds[slices.Index(speeds, 0.5):], 0) {
		h.Fatalf("the robot got the speeds %v: %s", speeds, h.why())
	}
}

// wantNoMotion sends velocities for a time, and expects that the robot gets only the speed 0.
func (h *hall) wantNoMotion(span time.Duration) {
	h.Helper()
	if h.robot.Speed() != 0 {
		h.Fatalf("at a delay of %v, the robot still drives: %s", h.delay, h.why())
	}
	earlier := len(h.robot.Commands())
	start := time.Now()
	driver := dialCockpit(h.Rig, h.near.WebSocketURL())
	driver.write(`{"op":"hello","version":1}`)
	driver.steer(int(span/drivePeriod), drivePeriod, "r1")
	commands := h.robot.Commands()[earlier:]
	if len(commands) == 0 {
		h.Fatalf("at a delay of %v, no velocity reached the robot: %s", h.delay, h.why())
	}
	for _, got := range commands {
		if got.Speed != 0 {
			h.Fatalf("at a delay of %v, the robot got the speed %v after %v", h.delay, got.Speed, got.At.Sub(start))
		}
	}
}

func (h *hall) wantDrivesOnFastLink() {
	h.Helper()
	h.setDelay(0)
	time.Sleep(8 * time.Second)
	h.driver = h.Client(h.near)
	h.Must(h.drive())
	h.Until("the robot drives again", func() bool { return h.robot.Speed() != 0 })
}

func (h *hall) why() string {
	response, err := h.HTTP().Post(h.near.URL+"/api/why", "application/json", bytes.NewBufferString(`{"robot":"r1"}`))
	h.Must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	h.Must(err)
	return string(body)
}

func forEachInput(t *testing.T, test func(*testing.T, remoteInput)) {
	for _, input := range remoteInputs() {
		t.Run(input.name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) { test(t, input) })
		})
	}
}

func TestSteadyLinkBlindsNoRule(t *testing.T) {
	forEachInput(t, func(t *testing.T, input remoteInput) {
		h := newHall(t, input, oneWay)
		time.Sleep(5 * time.Second)
		if input.name == "default timeout" {
			time.Sleep(30 * time.Second) // the best sample of the clock expires
		}
		h.wantNeverStopped()
	})
}

func TestDelayBlindsLimit(t *testing.T) {
	forEachInput(t, func(t *testing.T, input remoteInput) {
		h := newHall(t, input, 0)
		h.wantNeverStopped()
		h.growDelay(1200 * time.Millisecond)
		time.Sleep(2 * time.Second) // until an empty batch has taken that long
		for _, delay := range []time.Duration{h.delay, 5 * time.Second} {
			h.growDelay(delay)
			h.wantNoMotion(delay + 3*time.Second)
			if why := h.why(); !strings.Contains(why, `"blind"`) || !strings.Contains(why, input.why) {
				t.Fatalf("at a delay of %v, the rule is not blind for that cause: %s", delay, why)
			}
		}
		h.wantDrivesOnFastLink()
	})
}

// A late change of a field counts for an instant, which must not lift the limit.
func TestLateReleaseLiftsNoLimit(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		h := newHall(t, remoteInput{button: streamingButton, rule: stopRule(isPressed, "timeout = 1"), isForwarded: true}, 0)
		h.growDelay(1400 * time.Millisecond)
		time.Sleep(2 * time.Second)
		for range 6 {
			h.isPressed.Store(!h.isPressed.Load())
			h.wantNoMotion(3100 * time.Millisecond)
		}
	})
}

func TestRestartOnSlowLinkLiftsNoLimit(t *testing.T) {
	forEachInput(t, func(t *testing.T, input remoteInput) {
		if !slices.Contains([]string{"stream", "event", "forwarded stream", "pose", "fleet"}, input.name) {
			return
		}
		h := newHall(t, input, 0)
		h.growDelay(1200 * time.Millisecond)
		time.Sleep(2 * time.Second)
		brokers := []*rig.Broker{h.near}
		if input.button == "" { // a button's program would roam to the near broker
			brokers = append(brokers, h.far)
		}
		for _, restarted := range brokers {
			restarted.Stop()
			restarted.Start()
			h.setDelay(h.delay)
			h.wantNoMotion(22 * time.Second)
			h.Until("the late reports are the cause", func() bool { return strings.Contains(h.why(), input.why) })
		}
		h.wantDrivesOnFastLink()
	})
}

// The side that takes over has a clock that the other broker has not sampled.
func TestTakeoverOnFastLinkBlindsNoLimit(t *testing.T) {
	for _, ruleIsAtPair := range []bool{false, true} {
		rig.Simulate(t, func(t *testing.T) {
			h := &hall{Rig: rig.Of(t), robot: &rig.Robot{OnTreadmill: true}}
			other := &rig.Robot{TurnRate: 0.1}
			other.Place(50)
			rule := stopRule("nearest.distance < 1", "")
			config := rig.PairConfig{HasWitness: true, Text: h.Player(other).Table("r0") + rule, WitnessText: h.Player(h.robot).Table("r1") + rule}
			if ruleIsAtPair {
				config.Text, config.WitnessText = config.WitnessText, config.Text
			}
			pair := h.Pair(config)
			active := pair.AwaitSync()
			pair.AwaitAligned(1 - active)
			h.near = pair.Witness
			time.Sleep(2 * time.Second)
			driver := newCockpit(h.Rig, h.near)
			driver.steer(20, drivePeriod, "r1")
			earlier := len(h.robot.Speeds())
			pair.Lose("switched", active)
			driver.steer(60, drivePeriod, "r1")
			speeds := h.robot.Speeds()[earlier:]
			if ruleIsAtPair { // the side that hands over stops the robot
				speeds = speeds[max(0, slices.IndexFunc(speeds, func(v float64) bool { return v != 0 })):]
			}
			if len(speeds) < 50 || slices.Contains(speeds, 0) {
				t.Fatalf("with the rule at the pair (%v), the robot got the speeds %v", ruleIsAtPair, speeds)
			}
		})
	}
}

func TestLatePressLatches(t *testing.T) {
	forEachInput(t, func(t *testing.T, input remoteInput) {
		if !strings.Contains(input.rule, "latch") {
			return
		}
		h := newHall(t, input, 0)
		h.growDelay(5 * time.Second)
		h.isPressed.Store(true)
		time.Sleep(400 * time.Millisecond)
		h.isPressed.Store(false)
		time.Sleep(15 * time.Second)
		if err := h.drive(); err == nil || !strings.Contains(err.Error(), "held") {
			t.Fatalf("the robot is not held (%v): %s", err, h.why())
		}
	})
}

func TestDelayWithinTimeoutBlindsNoLimit(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		h := newHall(t, remoteInput{button: streamingButton, rule: stopRule(isPressed, "timeout = 5")}, 0)
		h.growDelay(1500 * time.Millisecond)
		time.Sleep(5 * time.Second)
		h.wantNeverStopped()
	})
}

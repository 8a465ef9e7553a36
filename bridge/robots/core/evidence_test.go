package core

import (
	"encoding/binary"
	"math"
	"slices"
	"testing"

	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/input"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

var (
	bumper     = &player.Device{Addr: player.Addr{Interf: player.InterfaceBumper}, Robot: "r0"}
	rangeTopic = &player.Device{Addr: player.Addr{Interf: player.InterfaceTopic}, Robot: "r0", Annotation: player.Annotation{
		Topic: &player.Topic{Name: "/r0/range", Namespace: "r0", Type: "std_msgs/Float64", Encoding: "ros1", Definition: "float64 data"},
	}}
)

// watched is a real robot with one latching rule, and a subscriber to its condition.
type watched struct {
	*Robot
	now          float64
	behind       float64 // s by which the base's stamps are
	devices      []*player.Device
	clients      *subscribe.Session
	subscription *subscribe.Subscription
	latched      bool
	latches      int
	matcher      *subscribe.Matcher // of the rule
	book         *Rulebook
}

func (w *watched) take(ready *Ready) {
	if slices.ContainsFunc(ready.Events, func(e Event) bool { return e.Kind == Latched }) {
		w.latched = true
		w.latches++
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newWatched(t *testing.T, rule judge.Rule, devices ...*player.Device) *watched {
	t.Helper()
	w := &watched{now: 100, devices: append(devices, base)}
	clock := func() float64 { return w.now }
	clients := must(subscribe.New(subscribe.Config{}))
	var problem *protocol.Problem
	if w.subscription, problem = clients.Compile(protocol.Subscription{ID: "same", Condition: rule.When}); problem != nil {
		t.Fatal(problem)
	}
	clients.Install(1, []*subscribe.Subscription{w.subscription})
	w.clients = clients.NewSession(subscribe.SessionConfig{
		Robot: "r0", Bare: true, Live: true, Arrival: clock, Emit: func(*subscribe.Matched) {}, Sight: func(view.Sight) {},
	})
	w.Robot = NewLive(Config{Name: "r0", Clock: clock, Output: w.take, Clients: w.clients})
	w.matcher = must(subscribe.New(subscribe.Config{}))
	w.book = new(Rulebook)
	w.Follow(subscribe.SessionConfig{Robot: "r0", Bare: true}, w.matcher.NewSession)
	w.setRule(rule)
	w.Up(w.devices, input.RealServer)
	return w
}

func (w *watched) setRule(rule judge.Rule) {
	rule.Name = "latch"
	rule.Limits = true
	rule.Action.Latch = true
	w.book = must(w.book.Revise(w.matcher, []judge.Rule{rule}))
	w.SetRules(w.book, func() {})
}

// run reports the base at 10 Hz, and calls each after every pose, unless it is nil.
func (w *watched) run(seconds float64, each func()) {
	for range int(math.Round(seconds * 10)) {
		w.now += 0.1
		w.Arrive(player.Reading{Device: base, Subtype: iface.DataPosition2DState, Time: w.now - w.behind, Payload: &iface.Position2DData{}})
		if each != nil {
			each()
		}
		w.Flush()
		w.Advance(w.now)
	}
}

func (w *watched) publish(stamp, value float64) {
	data := binary.LittleEndian.AppendUint64(nil, math.Float64bits(value))
	w.Arrive(player.Reading{Device: rangeTopic, Subtype: iface.DataTopicMessage, Time: stamp, Payload: &iface.TopicData{Data: data}})
}

func (w *watched) reconnect() {
	w.Down()
	w.now += 0.3
	w.Up(w.devices, input.RealServer)
}

func (w *watched) expect(t *testing.T, state string, subscriberIsBlind bool) {
	t.Helper()
	status := w.Statuses()[0]
	supply := w.clients.Supply()
	lack := w.subscription.SupplyLack("r0", &supply)
	if status.Name != state || (lack.Cause != "") != subscriberIsBlind {
		t.Errorf("at %.1f s: the rule is %s (%v), and the subscriber lacks %q; want %s", w.now, status.Name, status.State.Lack, lack, state)
	}
}

func TestReconnectEndsNoFaultOfATopic(t *testing.T) {
	for _, fault := range []string{"none", "frozen", "late", "dead but latched"} {
		t.Run(fault, func(t *testing.T) {
			w := newWatched(t, judge.Rule{When: `topic("range").data < 1`}, rangeTopic)
			w.run(10, func() { w.publish(w.now, 5) })
			lastStamp := w.now
			publish := map[string]func(){
				"none":   func() { w.publish(w.now, 5) },
				"frozen": func() { w.publish(lastStamp, 5) },
				"late":   func() { w.publish(max((w.now+lastStamp)/2, w.now-5), 5) },
			}[fault]
			w.run(12, publish)
			w.reconnect()
			if publish == nil {
				w.publish(lastStamp, 5)
			}
			w.run(30, publish)
			if fault == "none" {
				w.expect(t, "clear", false)
			} else {
				w.expect(t, "blind", true)
			}
		})
	}
}

func TestAlternatingHeartbeatCanFallSilent(t *testing.T) {
	w := newWatched(t, judge.Rule{When: `topic("range").data > 5`}, rangeTopic)
	value := 0.0
	w.run(10, func() {
		value = 1 - value
		w.publish(w.now, value)
	})
	w.run(3, nil)
	w.expect(t, "blind", true)
}

func TestButtonLatchesWhateverCameBefore(t *testing.T) {
	type message struct {
		after   float64 // s
		bumpers []uint8
	}
	up := []uint8{0}
	down := []uint8{1}
	for name, messages := range map[string][]message{
		"its first state twice":  {{0.1, up}, {5, up}, {3, down}, {4, up}, {20, down}},
		"a heartbeat":            append(slices.Repeat([]message{{2, up}}, 9), message{0.3, down}),
		"a quick heartbeat":      append(slices.Repeat([]message{{0.1, up}}, 50), message{0.1, down}),
		"a bouncing contact":     {{0.1, up}, {5, up}, {0.1, up}, {0.1, up}, {0.1, down}},
		"states that all differ": {{0.1, up}, {5, []uint8{0, 0}}, {3, []uint8{0, 0, 0}}, {4, down}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWatched(t, judge.Rule{When: "bumper.any", For: 0.2, Timeout: 3600}, bumper)
			for _, m := range messages {
				w.run(m.after, nil)
				w.Arrive(player.Reading{Device: bumper, Subtype: iface.DataBumperState, Time: w.now, Payload: &iface.BumperData{Bumpers: m.bumpers}})
			}
			w.run(0.5, nil)
			w.expect(t, "active", false)
		})
	}
}

func TestScannerThatNeverReportedIsMissed(t *testing.T) {
	front := &player.Device{Addr: player.Addr{Interf: player.InterfaceLaser}, Robot: "r0"}
	rear := &player.Device{Addr: player.Addr{Interf: player.InterfaceLaser, Index: 1}, Robot: "r0"}
	w := newWatched(t, judge.Rule{When: "laser.min < 1"}, front, rear)
	scan := func() {
		data := &iface.LaserData{MinAngle: -1.5, MaxAngle: 1.5, Resolution: 1.5, MaxRange: 8, Ranges: []float32{5, 5, 5}}
		w.Arrive(player.Reading{Device: rear, Subtype: iface.DataLaserScan, Time: w.now, Payload: data})
	}
	w.run(5, scan)
	w.devices = w.devices[1:]
	w.reconnect()
	w.run(5, scan)
	w.expect(t, "blind", true)
}

func TestSlowLinkBlindsOnlyLimits(t *testing.T) {
	w := newWatched(t, judge.Rule{When: "position.stall"})
	w.MeasureLink(1.2)
	w.run(5, nil)
	w.expect(t, "blind", false)
}

func TestConnectionEndsDuringAPress(t *testing.T) {
	for _, pressed := range []uint8{0, 1} {
		w := newWatched(t, judge.Rule{When: "bumper.any", For: 2, Timeout: 3600}, bumper)
		w.run(1, nil)
		w.Arrive(player.Reading{Device: bumper, Subtype: iface.DataBumperState, Time: w.now, Payload: &iface.BumperData{Bumpers: []uint8{pressed}}})
		w.run(0.5, nil)
		w.reconnect()
		if w.latched != (pressed == 1) {
			t.Errorf("pressed is %d, but latched is %t", pressed, w.latched)
		}
	}
}

func (w *watched) press(state uint8) {
	w.Arrive(player.Reading{Device: bumper, Subtype: iface.DataBumperState, Time: w.now, Payload: &iface.BumperData{Bumpers: []uint8{state}}})
}

// serve is run with a server that answers at once whenever it is asked.
func (w *watched) serve(seconds float64, each func()) {
	w.run(seconds, func() {
		if each != nil {
			each()
		}
		if w.WantsRoundTrip() {
			w.RoundTrip(w.now, w.now)
		}
	})
}

func TestPublishedDeviceOfAPlayerRobotIsCurrent(t *testing.T) {
	battery := &player.Device{Addr: player.Addr{Interf: player.InterfacePower}, Robot: "r0", Annotation: player.Annotation{Published: true}}
	w := newWatched(t, judge.Rule{When: "power.percent < 10", Timeout: 1}, battery)
	w.serve(10, func() {
		w.Arrive(player.Reading{Device: battery, Subtype: iface.DataPowerState, Time: w.now, Payload: &iface.PowerData{Valid: 0xff, Percent: 80}})
	})
	w.expect(t, "clear", false)
}

func TestStallLeavesAQuietButtonCurrent(t *testing.T) {
	w := newWatched(t, judge.Rule{When: "bumper.any", Timeout: 3600}, bumper)
	w.serve(2, nil)
	w.press(0)
	w.serve(60, nil)
	stalledAt := w.now
	for range 20 {
		w.now += 0.1
		w.Advance(w.now)
	}
	for i := 1; i <= 20; i++ {
		w.Arrive(player.Reading{Device: base, Subtype: iface.DataPosition2DState, Time: stalledAt + float64(i)/10, Payload: &iface.Position2DData{}})
	}
	w.RoundTrip(stalledAt+0.3, w.now)
	w.serve(5, nil)
	w.expect(t, "clear", false)
}

func TestPressLatchesAtEveryPhaseOfAHeartbeat(t *testing.T) {
	const period = 2
	for _, phase := range []float64{0.3, 0.8, 0.9, 1} {
		w := newWatched(t, judge.Rule{When: "bumper.any", For: 0.2, Timeout: 3 * period}, bumper)
		for range 10 {
			w.serve(period, nil)
			w.press(0)
		}
		w.serve(phase*period, nil)
		w.press(1)
		w.serve(0.5, nil)
		if !w.latched {
			t.Errorf("a press at phase %g has not latched", phase)
		}
	}
}

func TestRuleThatIsAddedAsAPauseBeginsGetsItsInputs(t *testing.T) {
	w := newWatched(t, judge.Rule{When: "position.speed > 5"})
	w.Down()
	w.Up(w.devices, input.SimulatedServer)
	w.serve(2, nil)
	stoppedAt := w.now
	stand := func(ticks int) {
		for range ticks {
			w.now += 0.1
			w.Advance(w.now)
			w.RoundTrip(w.now, stoppedAt)
		}
	}
	stand(3)
	w.setRule(judge.Rule{When: "position.speed > 6"})
	stand(20)
	w.expect(t, "clear", false)
}

func TestShortStepBackHardlyDelaysAPublishedButton(t *testing.T) {
	button := &player.Device{Addr: bumper.Addr, Robot: "r0", Annotation: player.Annotation{Published: true}}
	w := newWatched(t, judge.Rule{When: "bumper.any", For: 0.2, Timeout: 60}, button)
	publish := func(stamp float64, state uint8) {
		w.Arrive(player.Reading{Device: button, Subtype: iface.DataBumperState, Time: stamp, Payload: &iface.BumperData{Bumpers: []uint8{state}}})
	}
	publish(w.now, 0)
	w.serve(5, nil)
	publish(w.now, 1)
	for range 4 {
		w.now += 0.1
		w.Arrive(player.Reading{Device: base, Subtype: iface.DataPosition2DState, Time: w.now - 0.9, Payload: &iface.Position2DData{}})
		w.Advance(w.now)
	}
	if !w.latched {
		t.Error("no latch within 0.4 s")
	}
}

func TestInterruptedForLatches(t *testing.T) {
	const timeout = 1
	for name, c := range map[string]struct {
		pressedFor, stepBack float64
		timeout              float64
		latches              bool
	}{
		"a press outlasts the timeout":    {pressedFor: 4, timeout: timeout, latches: true},
		"a tap outlasts the timeout":      {pressedFor: 1.3, timeout: timeout},
		"the clock resets during a press": {pressedFor: 1.8, stepBack: 20, latches: true},
		"the clock resets during a tap":   {pressedFor: 1.2, stepBack: 20},
	} {
		w := newWatched(t, judge.Rule{When: `topic("range").data < 1`, For: 1.5, Timeout: c.timeout}, rangeTopic)
		w.run(3, nil)
		w.publish(w.now, 5)
		w.run(0.5, nil)
		w.publish(w.now, 0)
		w.run(0.8, nil)
		w.behind = c.stepBack
		w.run(c.pressedFor-0.8, nil)
		w.publish(w.now-w.behind, 5)
		w.run(3, nil)
		if w.latched != c.latches {
			t.Errorf("%s: latched is %t", name, w.latched)
		}
	}
}

func TestOnePressLatchesOnce(t *testing.T) {
	for name, interrupt := range map[string]func(w *watched){
		"a reset": func(w *watched) { w.behind = 20 },
		"a reconnect": func(w *watched) {
			w.reconnect()
			w.publish(w.now, 0)
		},
		"an outage, after which it is false": func(w *watched) {
			w.Down()
			w.now += 30
			w.Up(w.devices, input.RealServer)
			w.publish(w.now, 5)
		},
	} {
		w := newWatched(t, judge.Rule{When: `topic("range").data < 1`, For: 3}, rangeTopic)
		w.run(3, nil)
		w.publish(w.now, 0)
		w.run(1, nil)
		interrupt(w)
		w.run(10, nil)
		if w.latches != 1 {
			t.Errorf("%s: it has latched %d times", name, w.latches)
		}
	}
}

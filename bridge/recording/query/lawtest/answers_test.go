package lawtest

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// failer is a *testing.T or a *rapid.T.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

var interfaces = map[string]player.Interface{
	"position": player.InterfacePosition2D,
	"laser":    player.InterfaceLaser,
	"sonar":    player.InterfaceSonar,
	"bumper":   player.InterfaceBumper,
}

var zones = map[string][][2]float64{"zone": {{0.0005, 0.0005}, {2.0005, 0.0005}, {2.0005, 2.0005}, {0.0005, 2.0005}}}

// question is a condition with its options. It is asked as a subscription, and as a limit.
type question struct {
	condition string
	trigger   string
	wait      float64 // s, the option `for`
	devices   []string
	selected  string // an expression; default none
	hasEvents bool   // bumpers are declared as event inputs
	endsAway  bool   // the robots disconnect after their last readings
	otherRule string // a condition that is tested too
	facesBack sensor // a laser; default none

	outage      outage
	onlyWatches bool // the rule is no limit
}

type notification struct {
	robot string
	time  int
	sensor
	state  bool
	values string // as JSON
}

// state is what a limit says.
type state string

const (
	isClear state = "clear"
	isHeld  state = "held"
	isBlind state = "blind"
)

type change struct {
	time  int
	state state
}

type answer struct {
	notifications []notification
	changes       map[string][]change // of the limit, by robot
}

func (a answer) stateAt(robot string, time int) state {
	present := isBlind
	for _, c := range a.changes[robot] {
		if c.time <= time {
			present = c.state
		}
	}
	return present
}

// times returns those of a robot's notifications.
func (a answer) times(robot string) (all []int) {
	for _, n := range a.notifications {
		if n.robot == robot {
			all = append(all, n.time)
		}
	}
	return all
}

func millis(seconds float64) int { return int(math.Round(1000 * seconds)) }

func (a *answer) sink(robot string) query.Sink {
	return query.Sink{
		Notify: func(n *protocol.Notify) {
			isTrue := n.Subscriptions[0].State == nil || *n.Subscriptions[0].State
			a.notifications = append(a.notifications, notification{robot, millis(n.Time), sensor{n.Interface, uint16(n.Index)}, isTrue, string(n.Subscriptions[0].Values)})
		},
		Rule: func(rule int, s judge.State, at float64) {
			if rule > 0 {
				return
			}
			c := change{millis(at), isClear}
			if s.Blind() {
				c.state = isBlind
			} else if s.Holds {
				c.state = isHeld
			}
			a.changes[robot] = append(a.changes[robot], c)
		},
	}
}

func (q question) selection() map[string]string {
	if q.selected == "" {
		return nil
	}
	return map[string]string{"v": q.selected}
}

func (q question) device(s sensor) *player.Device {
	d := &player.Device{Addr: player.Addr{Interf: interfaces[s.kind], Index: s.index}}
	switch s.kind {
	case "laser":
		d.Geometry = &player.Geometry{}
		if s == q.facesBack {
			d.Geometry.Pose.Yaw = math.Pi
		}
	case "sonar":
		d.Geometry = &player.Geometry{Elements: []player.Pose{{Yaw: -1}, {}, {Yaw: 1}}}
	case "bumper":
		d.Annotation.Declared.Events = q.hasEvents
	}
	return d
}

func (r reading) message(d *player.Device) player.Reading {
	m := player.Reading{Device: d, Subtype: 1, Time: float64(r.time) / 1000}
	var on uint8
	if r.isOn {
		on = 1
	}
	switch r.kind {
	case "position":
		m.Payload = &iface.Position2DData{Pos: iface.Pose2D{Px: r.x, Py: r.y}, Vel: iface.Pose2D{Px: r.speed}, Stall: on}
	case "laser":
		m.Payload = &iface.LaserData{MinAngle: -1.25, MaxAngle: 1.25, Resolution: 0.5, MaxRange: 8, Ranges: r.ranges[:]}
	case "sonar":
		m.Payload = &iface.SonarData{Ranges: r.ranges[:3]}
	case "bumper":
		m.Payload = &iface.BumperData{Bumpers: []uint8{on}}
	}
	return m
}

// ask searches a trace. A robot has the devices that report in it.
func ask(t failer, q question, readings trace) answer {
	t.Helper()
	rules := []judge.Rule{{Name: "limit", When: q.condition, For: q.wait, Devices: q.devices, Limits: !q.onlyWatches}}
	if q.otherRule != "" {
		rules = append(rules, judge.Rule{Name: "other", When: q.otherRule})
	}
	search, err := query.New(query.Config{
		Zones:         zones,
		Bare:          true,
		Subscriptions: []protocol.Subscription{{ID: "asked", Condition: q.condition, Trigger: q.trigger, For: q.wait, Devices: q.devices, Select: q.selection()}},
		Rules:         rules,
	})
	if err != nil {
		t.Fatalf("%s: %v", q.condition, err)
	}
	devices := map[string]map[sensor]*player.Device{}
	for _, r := range readings {
		if devices[r.robot] == nil {
			devices[r.robot] = map[sensor]*player.Device{}
		}
		if devices[r.robot][r.sensor] == nil {
			devices[r.robot][r.sensor] = q.device(r.sensor)
		}
	}
	found := answer{changes: map[string][]change{}}
	run := search.NewRun()
	robots := map[string]*query.Robot{}
	names := slices.Sorted(maps.Keys(devices))
	for _, name := range names {
		robots[name] = run.NewRobot(name, found.sink(name))
		robots[name].Up("", slices.Collect(maps.Values(devices[name])), false)
	}
	isAway := false
	for _, r := range readings {
		if r.robot == "r0" && q.outage.covers(r) != isAway {
			isAway = !isAway
			if isAway {
				robots["r0"].Down()
			} else {
				robots["r0"].Up("", slices.Collect(maps.Values(devices["r0"])), false)
			}
		}
		if q.outage.covers(r) {
			continue
		}
		robots[r.robot].Arrive(r.message(devices[r.robot][r.sensor]))
	}
	for _, name := range names {
		if q.endsAway {
			robots[name].Down()
		}
		robots[name].End()
	}
	return found
}

// difference describes the first time from which two limits differ for longer than some ms. It returns "" if there is none.
func difference(want, got answer, from, tolerance int, differ func(a, b state) bool) string {
	const resolution = 10
	for _, robot := range slices.Sorted(maps.Keys(want.changes)) {
		lasted := 0
		for time := from; time < end-step; time += resolution {
			a := want.stateAt(robot, time)
			b := got.stateAt(robot, time)
			if !differ(a, b) {
				lasted = 0
				continue
			}
			lasted += resolution
			if lasted > tolerance {
				return fmt.Sprintf("at %d ms, %s is %s instead of %s\nwant %v\ngot  %v", time, robot, b, a, want.changes[robot], got.changes[robot])
			}
		}
	}
	return ""
}

func areUnequal(a, b state) bool  { return a != b }
func areOpposite(a, b state) bool { return a != b && a != isBlind && b != isBlind }

// surplus returns the notifications from some time on that only got has. It leaves out the last step
// of a generated trace, whose tick depends on the device that reports last.
func surplus(want, got answer, from int) (extra []notification) {
	known := map[notification]int{}
	for _, n := range want.notifications {
		known[n]++
	}
	for _, n := range got.notifications {
		known[n]--
		if known[n] < 0 && n.time >= from && n.time < end-step {
			extra = append(extra, n)
		}
	}
	return extra
}

// byStep forgets which device's reading has caused each notification.
func (a answer) byStep() answer {
	a.notifications = slices.Clone(a.notifications)
	for i := range a.notifications {
		a.notifications[i].sensor = sensor{}
	}
	return a
}

func expectNone(t failer, condition, difference string) {
	t.Helper()
	if difference != "" {
		t.Fatalf("%s: %s", condition, difference)
	}
}

func expectNoSurplus(t failer, condition string, want, got answer, from int) {
	t.Helper()
	if extra := surplus(want, got, from); extra != nil {
		t.Fatalf("%s: %d notifications on one side only, first %v", condition, len(extra), extra[0])
	}
}

func expectEqual(t failer, condition string, want, got answer) {
	t.Helper()
	expectNoSurplus(t, condition, want, got, start)
	expectNoSurplus(t, condition, got, want, start)
	expectNone(t, condition, difference(want, got, start, 0, areUnequal))
}

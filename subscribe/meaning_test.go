package subscribe

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// probedRobot follows one condition as a rule does, and as a subscriber's broker does.
type probedRobot struct {
	*Session
	probe  *Probe
	lack   condition.Lack
	holds  bool
	rounds int
}

func newProbedRobot(t *testing.T, text string, patterns []string, readings []player.Reading) *probedRobot {
	m := newMatcher(t)
	sub := compile(t, m, protocol.Subscription{ID: "rule", Condition: text, Devices: patterns, Trigger: "change"})
	probe, problem := m.NewProbe(sub)
	if problem != nil {
		t.Fatal(problem)
	}
	m.Install(1, []*Subscription{sub})
	r := &probedRobot{probe: probe}
	r.Session = m.NewSession(SessionConfig{
		Robot: "r1",
		Sight: func(view.Sight) {},
		Emit:  func(m *Matched) { r.holds = *m.Matches[0].Subscriptions[0].State },
		Observe: func(a *view.Arrival) {
			if l, tested := r.Examine(probe, a, 0); tested {
				r.lack = l
			}
		},
	})
	var devices []*player.Device
	for _, reading := range readings {
		devices = append(devices, reading.Device)
	}
	r.Up(devices)
	return r
}

// send sends the readings that have a payload, 0.1 s after the previous ones.
func (r *probedRobot) send(readings []player.Reading) {
	r.rounds++
	for _, reading := range readings {
		if reading.Payload != nil {
			reading.Time = float64(r.rounds) / 10
			r.Arrive(reading)
			r.Flush()
		}
	}
}

func (r *probedRobot) repeat(rounds int, readings ...player.Reading) {
	for range rounds {
		r.send(readings)
		r.feed.health.ReviewValidity(float64(r.rounds) / 10)
	}
}

func causeText(l condition.Lack) string { return strings.TrimSpace(string(l.Cause) + " " + l.Of) }

// reported returns the lack that another broker derives from the robot's supply.
func (r *probedRobot) reported(t *testing.T) string {
	text, err := json.Marshal(r.Supply())
	if err != nil {
		t.Fatal(err)
	}
	var supply Supply
	if err := json.Unmarshal(text, &supply); err != nil {
		t.Fatal(err)
	}
	return causeText(r.probe.SupplyLack("r1", &supply))
}

// halfScan has 181 ranges of one value, except for those from straight ahead to the left.
func halfScan(d *player.Device, value float64, ahead ...float32) player.Reading {
	ranges := slices.Repeat([]float32{float32(value)}, 181)
	copy(ranges[90:], ahead)
	return player.Reading{Device: d, Payload: &iface.LaserData{MinAngle: -math.Pi / 2, MaxAngle: math.Pi / 2, MaxRange: 8, Ranges: ranges}}
}

func readingOf(interf player.Interface, payload any) player.Reading {
	return player.Reading{Device: &player.Device{Addr: player.Addr{Interf: interf}}, Payload: payload}
}

var rearLaser = &player.Device{Addr: laser1.Addr, Annotation: player.Annotation{HasMount: true, Mount: player.Pose{Yaw: math.Pi}}}

const obstacleAhead = "corridor(laser, 0.6) < 0.5"

func TestOnlyMeaningfulInputsAreEvidence(t *testing.T) {
	type readings = []player.Reading
	nan := math.NaN()
	free := &player.Device{Addr: laser0.Addr, Annotation: player.Annotation{InvalidFree: true}}
	besideUnopened := &player.Device{Addr: laser1.Addr, Annotation: player.Annotation{Unopened: "laser:0 camera:0"}}
	ring := &player.Device{Addr: player.Addr{Interf: player.InterfaceSonar}, Geometry: &player.Geometry{Elements: []player.Pose{{}, {Yaw: math.Pi}}}}
	ranger := &player.Device{Addr: player.Addr{Interf: player.InterfaceRanger, Index: 1},
		Geometry: &player.Geometry{Elements: []player.Pose{{}}}, Config: &player.RangerConfig{MinAngle: -1, MaxAngle: 1, MaxRange: 8}}
	dark := halfScan(laser0, nan)
	halfRing := player.Reading{Device: ring, Payload: &iface.SonarData{Ranges: []float32{-1, 3}}}
	parked := readingOf(player.InterfacePosition2D, &iface.Position2DData{})
	volts := readingOf(player.InterfacePower, &iface.PowerData{Valid: iface.PowerMaskVolts, Volts: 12})
	estop := readingOf(player.InterfaceCustom, &iface.CustomData{Fields: []iface.CustomField{{Name: "estop", Type: iface.CustomNumber, Number: 1}}})
	for _, c := range []struct {
		name, when string
		readings   readings
		lack       string
		decided    bool // the lack is reported to subscribers, but the result is known
		devices    []string
	}{
		{name: "healthy", when: obstacleAhead, readings: readings{halfScan(laser0, 3)}},
		{name: "infinity", when: obstacleAhead, readings: readings{halfScan(laser0, math.Inf(1))}},
		{name: "NaN", when: obstacleAhead, readings: readings{dark}, lack: "unseen laser:0"},
		{name: "zero", when: "laser.min < 1", readings: readings{halfScan(laser0, 0)}, lack: "unseen laser:0"},
		{name: "free", when: obstacleAhead, readings: readings{halfScan(free, 0)}},
		{name: "empty", when: obstacleAhead, readings: readings{{Device: free, Payload: &iface.LaserData{MaxRange: 8}}}, lack: "unseen laser:0"},
		{name: "6 of 61", when: obstacleAhead, readings: readings{halfScan(laser0, 0, 3, 3, 3, 3, 3, 3)}, lack: "unseen laser:0"},
		{name: "7 of 61", when: obstacleAhead, readings: readings{halfScan(laser0, 0, 3, 3, 3, 3, 3, 3, 3)}},
		{name: "one return", when: obstacleAhead, readings: readings{halfScan(laser0, 0, 0.3)}, lack: "unseen laser:0", decided: true},
		{name: "true without a return", when: "laser.min > 1", readings: readings{dark}, lack: "unseen laser:0"},
		{name: "counts", when: "laser.invalid > laser.count", readings: readings{dark}},
		{name: "false anyway", when: "laser.min < 1 && position.speed > 0", readings: readings{dark, parked}, lack: "unseen laser:0", decided: true},
		{name: "rear only", when: obstacleAhead, readings: readings{halfScan(rearLaser, 3)}, lack: "unseen laser"},
		{name: "dark front", when: obstacleAhead, readings: readings{dark, halfScan(rearLaser, 3)}, lack: "unseen laser:0"},
		{name: "dark front, negated", when: "laser.front > 1", readings: readings{dark, halfScan(rearLaser, 3)}, lack: "unseen laser:0"},
		{name: "dark rear", when: obstacleAhead, readings: readings{halfScan(laser0, 3), halfScan(rearLaser, nan)}},
		{name: "both ways", when: "laser.front < 1 || sector(laser, 150, -150) < 1", readings: readings{halfScan(laser0, 3), halfScan(rearLaser, 3)}},
		{name: "other laser sees it", when: obstacleAhead, readings: readings{halfScan(laser1, 0.3), dark}, lack: "unseen laser:0", decided: true},
		{name: "not selected", when: obstacleAhead, readings: readings{dark, halfScan(laser1, 3)}, devices: []string{"laser:1"}},
		{name: "unread", when: obstacleAhead, readings: readings{{Device: laser0}, halfScan(laser1, 3)}, lack: "no_reading laser:0"},
		{name: "unopened", when: obstacleAhead, readings: readings{halfScan(besideUnopened, 3)}, lack: "no_reading laser:0"},
		{name: "no geometry", when: obstacleAhead, lack: "no_reading ranger:0",
			readings: readings{readingOf(player.InterfaceRanger, nil), {Device: ranger, Payload: &iface.RangerDataRange{Ranges: []float64{3, 3, 3}}}}},
		{name: "sonar ring", when: "sonar.min < 1", readings: readings{halfRing}},
		{name: "sonar ahead", when: "sector(sonar, -20, 20) < 1", readings: readings{halfRing}, lack: "unseen sonar:0"},
		{name: "percent", when: "power.percent < 20", readings: readings{volts}, lack: "no_value power.percent"},
		{name: "charging", when: "power.charging == 1", readings: readings{volts}, lack: "no_value power.charging"},
		{name: "volts", when: "power.volts < 11", readings: readings{volts}},
		{name: "NaN test", when: "power.percent != power.percent", readings: readings{volts}},
		{name: "number as boolean", when: "custom.estop", readings: readings{estop}, lack: "no_value custom.estop"},
		{name: "number", when: "custom.estop == 0", readings: readings{estop}},
		{name: "planar", when: "position.pitch > 0.3", readings: readings{parked}, lack: "no_value position.pitch"},
		{name: "no fix", when: "gps.latitude > 47", readings: readings{readingOf(player.InterfaceGPS, &iface.GPSData{})}, lack: "no_value gps.latitude"},
		{name: "no marker", when: "fiducial.x < 1", readings: readings{readingOf(player.InterfaceFiducial, &iface.FiducialData{})}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newProbedRobot(t, c.when, c.devices, c.readings)
			r.repeat(3, c.readings...)
			if got := r.reported(t); got != c.lack {
				t.Errorf("a subscriber gets %q, want %q", got, c.lack)
			}
			if c.decided {
				c.lack = ""
			}
			if got := causeText(r.lack); got != c.lack {
				t.Errorf("a rule lacks %q, want %q", got, c.lack)
			}
		})
	}
}

func TestWindowsOverInvalidScans(t *testing.T) {
	for when, want := range map[string][3]bool{ // blind in the dark, just after it, and much later
		"avg_over(laser.min, 1) < 1":     {true, true, false},
		"min_over(laser.min, 1) < 1":     {true, true, false},
		"min_over(laser.min, 1) < 4":     {false, false, false},
		"once(laser.min < 1, 1)":         {true, true, false},
		"once(laser.min < 4, 1)":         {false, false, false},
		"once(laser.min < 1)":            {true, false, false},
		"once(laser.min > 5)":            {true, false, false},
		"historically(laser.min < 4, 1)": {true, true, false},
	} {
		healthy := halfScan(laser0, 3)
		r := newProbedRobot(t, when, nil, []player.Reading{healthy})
		r.repeat(20, healthy)
		var got [3]bool
		r.repeat(3, halfScan(laser0, 0))
		got[0] = r.lack.Cause == condition.Unseen
		r.repeat(3, healthy)
		got[1] = r.lack.Cause == condition.Unseen
		r.repeat(20, healthy)
		got[2] = r.lack.Cause == condition.Unseen
		if got != want {
			t.Errorf("%s: blind %v, want %v", when, got, want)
		}
	}
}

func TestElapsedBeforeItsArgumentHolds(t *testing.T) {
	for _, c := range []struct {
		when               string
		rule, holds, blind bool
	}{
		{when: "elapsed(laser.min < 1) > 2", rule: true, holds: true},
		{when: "let e = elapsed(laser.min < 1); 2 < e", rule: true, holds: true},
		{when: "elapsed(laser.min < 1) > 2", blind: true},
		{when: "elapsed(laser.min < 1) <= 2"},
		{when: "sin(elapsed(laser.min < 1)) > 0", rule: true, blind: true},
	} {
		far := halfScan(laser0, 3)
		r := newProbedRobot(t, c.when, nil, []player.Reading{far})
		if c.rule {
			r.probe.MarkRule()
		}
		r.repeat(21, far)
		wantCause := condition.Filling // time alone ends it
		if c.blind {
			wantCause = condition.NoValue
		}
		if r.holds || r.lack.Cause != wantCause {
			t.Errorf("%+v after 2 s: holds %t, lacks %q", c, r.holds, r.lack)
		}
		r.repeat(1, far)
		if r.holds != c.holds || (r.lack.Cause != "") != c.blind {
			t.Errorf("%+v after 2.1 s: holds %t, lacks %q", c, r.holds, r.lack)
		}
	}
}

func TestSubscribersLearnOfLastingFaultsOnly(t *testing.T) {
	healthy := halfScan(laser0, 3)
	dark := halfScan(laser0, 0)
	r := newProbedRobot(t, obstacleAhead, nil, []player.Reading{healthy})
	for i, step := range []struct {
		rounds  int
		reading player.Reading
		want    string
	}{{5, healthy, ""}, {5, dark, ""}, {20, healthy, ""}, {15, dark, "unseen laser:0"}, {15, healthy, ""}} {
		r.repeat(step.rounds, step.reading)
		if got := r.reported(t); got != step.want {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
}

func TestExaminingHealthyScansAllocatesNothing(t *testing.T) {
	for _, readings := range [][]player.Reading{{halfScan(laser0, 3)}, {halfScan(laser0, 3, 0), halfScan(rearLaser, 3)}} {
		r := newProbedRobot(t, obstacleAhead, nil, readings)
		r.repeat(5, readings...)
		if n := testing.AllocsPerRun(20, func() { r.send(readings) }); n > 0 {
			t.Errorf("%d lasers: %v allocations", len(readings), n)
		}
	}
}

package query_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
)

var (
	frontLaser = device(player.InterfaceLaser)
	rearLaser  = &player.Device{Addr: player.Addr{Interf: player.InterfaceLaser, Index: 1}}
)

// monitored is a robot with one rule, and the states that the rule has had.
type monitored struct {
	*query.Robot
	states []string
}

// drive sends a position every 0.1 s from one time up to another, and a scan of each laser.
func (m *monitored) drive(from, to float64, distance float32, lasers ...*player.Device) {
	for step := int(from*10 + 0.5); step < int(to*10+0.5); step++ {
		at := float64(step) / 10
		m.Arrive(position(base, at, at))
		for _, d := range lasers {
			m.Arrive(player.Reading{Device: d, Subtype: iface.DataLaserScan, Time: at, Payload: &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{8, distance, 8}}})
		}
		m.Flush()
	}
}

// pause drives for 5 s of a simulation that stands still for 2 s after the first.
func pause(m *monitored) {
	for step := range 50 {
		at := float64(step) / 10
		m.SetArrival(1.7e9 + at + float64(2*min(step/10, 1)))
		m.drive(at, at+0.1, 5, frontLaser)
	}
}

func TestRuleStates(t *testing.T) {
	const near = "laser.min < 1"
	one, two := []*player.Device{base, frontLaser}, []*player.Device{base, frontLaser, rearLaser}
	for name, c := range map[string]struct {
		rule    judge.Rule
		devices []*player.Device
		run     func(*monitored)
		want    []string
	}{
		"true and false": {judge.Rule{When: near, For: 0.2}, one, func(m *monitored) {
			m.drive(0, 1, 5, frontLaser)
			m.drive(1, 2, 0.5, frontLaser)
			m.drive(2, 3, 5, frontLaser)
		}, []string{"0.0 false no reading of laser", "0.0 false", "1.2 true", "2.0 false"}},
		"no device": {judge.Rule{When: near}, []*player.Device{base}, func(m *monitored) { m.drive(0, 2, 5) },
			[]string{"0.0 false no laser"}},
		"silent after half a second": {judge.Rule{When: near}, one, func(m *monitored) {
			m.drive(0, 1, 5, frontLaser)
			m.drive(1, 3, 5)
			m.drive(3, 4, 5, frontLaser)
		}, []string{"0.0 false no reading of laser", "0.0 false", "1.4 false laser:0 is silent", "3.0 false"}},
		"timeout": {judge.Rule{When: near, Timeout: 1.5}, one, func(m *monitored) {
			m.drive(0, 1, 5, frontLaser)
			m.drive(1, 3, 5)
		}, []string{"0.0 false no reading of laser", "0.0 false", "2.4 false laser:0 is silent"}},
		"the whole robot is silent": {judge.Rule{When: near}, one, func(m *monitored) {
			m.drive(0, 1, 5, frontLaser)
			m.drive(5, 6, 5, frontLaser)
		}, []string{"0.0 false no reading of laser", "0.0 false", "1.4 false laser:0 is silent", "5.0 false"}},
		"one of two lasers never sends": {judge.Rule{When: near}, two, func(m *monitored) { m.drive(0, 2, 5, rearLaser) },
			[]string{"0.0 false no reading of laser", "0.0 false no reading of laser:0"}},
		"one of two lasers falls silent": {judge.Rule{When: near}, two, func(m *monitored) {
			m.drive(0, 1, 5, frontLaser, rearLaser)
			m.drive(1, 2, 5, rearLaser)
		}, []string{"0.0 false no reading of laser", "0.0 false no reading of laser:1", "0.0 false", "1.4 false laser:0 is silent"}},
		"a laser that is not selected": {judge.Rule{When: near, Devices: []string{"laser:1"}}, two, func(m *monitored) { m.drive(0, 2, 5, rearLaser) },
			[]string{"0.0 false no reading of laser", "0.0 false"}},
		"a device that is reported silent does not end the state": {judge.Rule{When: near, Timeout: 60}, one, func(m *monitored) {
			m.drive(0, 1, 0.5, frontLaser)
			m.Known(&player.Device{Addr: frontLaser.Addr, Annotation: player.Annotation{Silent: true}})
			m.drive(1, 2, 5)
		}, []string{"0.0 false no reading of laser", "0.0 true", "0.9 false laser:0 is silent"}},
		"away and back": {judge.Rule{When: near}, one, func(m *monitored) {
			m.drive(0, 1, 0.5, frontLaser)
			m.Down()
			m.Up("", one, false)
			m.drive(2, 3, 5, frontLaser)
		}, []string{"0.0 false no reading of laser", "0.0 true", "0.9 false the robot is away", "2.0 false no reading of laser", "2.0 false"}},
		"a limit outlasts a reconnect and its for": {judge.Rule{When: near, For: 0.3, Limits: true}, one, func(m *monitored) {
			m.drive(0, 1, 5, frontLaser)
			m.drive(1, 2, 0.5, frontLaser)
			m.Down()
			m.Up("", one, false)
			m.drive(3, 4, 0.5, frontLaser)
			m.drive(4, 5, 5, frontLaser)
		}, []string{"0.0 false no reading of laser", "0.0 false", "1.3 true", "1.9 true the robot is away", "3.0 true no reading of laser", "3.0 true", "4.0 false"}},
		"a start grants a limit no for": {judge.Rule{When: near, For: 0.3, Limits: true}, one, func(m *monitored) { m.drive(0, 1, 0.5, frontLaser) },
			[]string{"0.0 false no reading of laser", "0.0 false the window of for is still filling", "0.3 true"}},
		"a recorded pause blinds a limit": {judge.Rule{When: near, Limits: true}, one, pause,
			[]string{"0.0 false no reading of laser", "0.0 false", "1.4 false laser:0 is silent", "3.0 false"}},
		"and nothing else": {judge.Rule{When: near}, one, pause, []string{"0.0 false no reading of laser", "0.0 false"}},
		"silence after a clock reset": {judge.Rule{When: near}, one, func(m *monitored) {
			m.drive(100, 101, 5, frontLaser)
			m.drive(0, 1, 5, frontLaser)
			m.drive(1, 2, 5)
		}, []string{"100.0 false no reading of laser", "100.0 false", "1.4 false laser:0 is silent"}},
		"a window fills": {judge.Rule{When: "max_over(laser.min, 1) < 1"}, one, func(m *monitored) { m.drive(0, 2, 5, frontLaser) },
			[]string{"0.0 false no reading of laser", "0.0 false the window of max_over is still filling", "1.0 false"}},
		"the name decides": {judge.Rule{When: `robot == "other" && laser.min < 1`}, []*player.Device{base}, func(m *monitored) { m.drive(0, 2, 5) },
			[]string{"0.0 false"}},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, ruleStates(t, c.rule, c.devices, c.run)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func ruleStates(t *testing.T, rule judge.Rule, devices []*player.Device, run func(*monitored)) []string {
	rule.Name = "r"
	q, err := query.New(query.Config{Rules: []judge.Rule{rule}})
	if err != nil {
		t.Fatal(err)
	}
	m := &monitored{}
	m.Robot = q.NewRun().NewRobot("r0", query.Sink{Rule: func(_ int, s judge.State, at float64) {
		text := fmt.Sprintf("%.1f %v", at, s.Holds)
		if s.Blind() {
			text += " " + s.Lack.String()
		}
		m.states = append(m.states, text)
	}})
	m.Up("", devices, false)
	run(m)
	return m.states
}

func TestFailingRuleIsBlind(t *testing.T) {
	got := ruleStates(t, judge.Rule{When: "laser.ranges[int(laser.min)] < 1"}, []*player.Device{base, frontLaser}, func(m *monitored) {
		m.drive(0, 1, 5, frontLaser)
		m.drive(1, 3, 2, frontLaser)
	})
	const failed = "0.0 false the evaluation failed"
	if len(got) != 3 || got[1][:min(len(got[1]), len(failed))] != failed || got[2] != "2.0 false" {
		t.Errorf("got %q, want a failure from the first scan until 1 s after the last", got)
	}
}

package core

import (
	"encoding/binary"
	"slices"
	"testing"

	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/input"
)

const anyError = `any(topic("/diagnostics").components, .level >= 2)`

var diagnostics = &player.Device{Addr: player.Addr{Interf: player.InterfaceTopic}, Robot: "r0", Annotation: player.Annotation{Topic: &player.Topic{
	Name: "/diagnostics", Type: "diagnostic_msgs/DiagnosticArray", Encoding: "ros1", Definition: `DiagnosticStatus[] status
================================================================================
MSG: diagnostic_msgs/DiagnosticStatus
byte level
string name
string hardware_id
`}}}

func newDiagnosedRig(t *testing.T, standby bool, when string) *rig {
	r := newRig(t, standby, judge.Rule{Name: "error", When: when, Limits: true})
	r.Known(diagnostics)
	r.pass(2)
	return r
}

// diagnose sends one status from a node whose clock is some seconds ahead.
func (r *rig) diagnose(name string, level byte, ahead float64) {
	data := binary.LittleEndian.AppendUint32([]byte{1, 0, 0, 0, level}, uint32(len(name)))
	data = slices.Concat(data, []byte(name), make([]byte, 4))
	r.Arrive(player.Reading{Device: diagnostics, Subtype: iface.DataTopicMessage, Time: r.now + ahead, Payload: &iface.TopicData{Data: data}})
}

// pass lets some tenths of a second pass.
func (r *rig) pass(steps int) {
	for range steps {
		r.report(0)
		r.Advance(r.now)
	}
}

func (r *rig) wantState(t *testing.T, want string) {
	t.Helper()
	got := "clear"
	if state, _ := r.monitor.State(0); state.Blind() {
		got = string(state.Lack.Cause)
	} else if state.Holds {
		got = "active"
	}
	if got != want {
		t.Errorf("at %.1f s the rule is %s, want %s", r.now, got, want)
	}
}

func TestSkewedStampsDoNotEndGathering(t *testing.T) {
	r := newDiagnosedRig(t, false, anyError)
	r.diagnose("lidar", 0, 0)
	r.diagnose("camera", 0, 2)
	r.pass(13)
	r.wantState(t, "filling")
}

func TestGatheringEndsWithoutAMessage(t *testing.T) {
	for _, standby := range []bool{false, true} {
		for _, when := range []string{anyError, anyError + " || position.stall"} {
			r := newDiagnosedRig(t, standby, when)
			r.diagnose("lidar", 0, 0)
			r.pass(14)
			r.wantState(t, "filling")
			r.pass(2)
			r.wantState(t, "clear")
		}
	}
}

func TestGatheringCanOnlyMakeARuleTrue(t *testing.T) {
	const list = `let c = topic("/diagnostics").components; `
	for when, want := range map[string]string{
		anyError:                                   "active",
		anyError + " || position.stall":            "active",
		list + `any(c, .level == 2)`:               "active",
		list + `any(c, .level == 3)`:               "filling",
		list + `!any(c, .level == 2)`:              "filling",
		list + `all(c, .level == 2)`:               "filling",
		list + `any(c, .level == 2 && len(c) < 2)`: "filling",
	} {
		t.Run(when, func(t *testing.T) {
			r := newDiagnosedRig(t, false, when)
			r.diagnose("motor", 2, 0)
			r.wantState(t, want)
		})
	}
}

func TestErrorOutlastsAReconnectUntilForget(t *testing.T) {
	r := newDiagnosedRig(t, false, anyError+` || any(topic("/diagnostics").components, .name == "camera")`)
	reportLidar := func() {
		for range 7 {
			r.diagnose("lidar", 0, 0)
			r.pass(10)
		}
	}
	r.diagnose("motor", 2, 0)
	r.diagnose("camera", 0, 0)
	reportLidar()
	if names := r.input().ForgetFaults(func(string) bool { return true }); len(names) > 0 {
		t.Errorf("forgot %q of the present connection", names)
	}
	r.Down()
	r.Up([]*player.Device{base, diagnostics}, input.RealServer)
	if names := r.input().ForgetFaults(func(name string) bool { return name == "laser:1" }); len(names) > 0 {
		t.Errorf("forgot %q, which were not chosen", names)
	}
	reportLidar()
	r.wantState(t, "active")
	if names := r.input().ForgetFaults(func(string) bool { return true }); !slices.Equal(names, []string{`component "motor"`}) {
		t.Errorf("forgot %q", names)
	}
	r.diagnose("lidar", 0, 0)
	r.wantState(t, "clear")
}

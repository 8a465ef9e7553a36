package subscribe

import (
	"fmt"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// Each condition is tested on readings, and on ticks that run after all the readings.
func TestHistoryOfCustomFields(t *testing.T) {
	custom := &player.Device{Addr: player.Addr{Interf: player.InterfaceCustom}}
	readings := []iface.CustomField{
		{Name: "heat", Type: iface.CustomNumber, Number: 10},
		{Name: "open", Type: iface.CustomBool, Number: 1},
		{Name: "heat", Type: iface.CustomNumber, Number: 30},
		{Name: "heat", Type: iface.CustomText, Text: "off"},
	}
	for text, want := range map[string]string{
		"avg_over(custom.heat, 0.2) == 20":            "1.2 ",
		"let h = custom.heat; max_over(h, 0.2) == 30": "1.2 1.3 ",
		"once(custom.open, 0.1)":                      "1.1 1.2 ",
		"let o = custom.open; elapsed(o) == 0.2":      "1.3 ",
		`count_over(custom.heat == "off", 0.3) == 1`:  "1.3 ",
		"historically(custom.heat != 0)":              "1 ",
		"since(custom.heat > 0, custom.open)":         "1.1 1.2 ",
	} {
		for _, suffix := range []string{"", " && neighbours(1) == 0"} {
			m, got := newMatcher(t), ""
			m.Install(1, []*Subscription{compile(t, m, protocol.Subscription{ID: "a", Condition: text + suffix})})
			o := m.NewOffline()
			r := robot{Session: o.NewSession(SessionConfig{Robot: "r0", Emit: func(m *Matched) { got += fmt.Sprintf("%g ", m.Time) }})}
			r.Up([]*player.Device{position0, custom})
			for i := range readings {
				time := float64(10+i) / 10
				r.Arrive(player.Reading{Device: custom, Subtype: iface.DataCustomFields, Time: time, Payload: &iface.CustomData{Fields: readings[i : i+1]}})
				r.at(time, 0)
			}
			if o.Settle(); got != want {
				t.Errorf("%s%s matched at %q, want %q", text, suffix, got, want)
			}
		}
	}
}

func TestReadingsBeforeTheFirstPoseAreSampled(t *testing.T) {
	custom := &player.Device{Addr: player.Addr{Interf: player.InterfaceCustom}}
	m, matches := newMatcher(t), 0
	m.Install(1, []*Subscription{compile(t, m, protocol.Subscription{ID: "a", Condition: "count_over(custom.heat > 0, 60) >= 200 && neighbours(1) == 0"})})
	o := m.NewOffline()
	r := robot{Session: o.NewSession(SessionConfig{Robot: "r0", Emit: func(*Matched) { matches++ }})}
	r.Up([]*player.Device{position0, custom})
	hot := &iface.CustomData{Fields: []iface.CustomField{{Name: "heat", Type: iface.CustomNumber, Number: 10}}}
	for i := range 200 {
		r.Arrive(player.Reading{Device: custom, Subtype: iface.DataCustomFields, Time: float64(i+1) / 10, Payload: hot})
	}
	r.at(20, 0)
	if o.Settle(); matches != 1 {
		t.Errorf("%d ticks counted all 200 samples, want 1", matches)
	}
}

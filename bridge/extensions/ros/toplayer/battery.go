package toplayer

import (
	"fmt"

	"callboard/player"
	"callboard/player/iface"
)

// maxFraction is the highest percentage of a topic that counts from 0 to 1, as
// ROS specifies. A full battery may exceed 1. Some drivers count from 0 to 100.
const maxFraction = 1.5

// NeedsScale reports whether the topic is a battery whose scale could still
// change. Before conversion, pass its messages to FindScale until it cannot.
func (t *Topic) NeedsScale() bool {
	return t.Use == Readings && t.interf == player.InterfacePower && t.percentage <= maxFraction
}

// FindScale takes a battery's message. It leaves errors to the Converter.
func (t *Topic) FindScale(data []byte) {
	w := newWire(data, t.Encoding)
	w.header()
	var m message
	if w.battery(&m, 1); w.Err() == nil {
		t.percentage = max(t.percentage, m.payload.(*iface.PowerData).Percent)
	}
}

// percentScale returns the factor from the topic's percentage to percent.
func (t *Topic) percentScale() float32 {
	if t.percentage > maxFraction {
		return 1
	}
	return 100
}

// ScaleWarning describes a scale that is a guess. It is "" for other topics.
func (t *Topic) ScaleWarning() string {
	const format = "%s has a percentage of %g, expected 0 to 1; the whole topic is read as 0 to %d. If its scale is 0 to %d, use power.percent %s 100 in conditions"
	switch {
	case t.percentage > maxFraction:
		return fmt.Sprintf(format, t.Name, t.percentage, 100, 1, "*")
	case t.percentage > 1:
		return fmt.Sprintf(format, t.Name, t.percentage, 1, 100, "/")
	}
	return ""
}

// battery reads a BatteryState. Older ROS releases have no temperatures in it,
// so the layout that fits the message's length is used.
func (w *wire) battery(m *message, scale float32) {
	old := *w
	m.subtype, m.payload = iface.DataPowerState, w.power(true, scale)
	if !w.AtEnd() {
		if d := old.power(false, scale); old.AtEnd() {
			*w, m.payload = old, d
		}
	}
}

func (w *wire) power(temperatures bool, scale float32) *iface.PowerData {
	volts := w.float32()
	if temperatures {
		w.float32()
	}
	amperes, ampereHours := w.float32(), w.float32()
	w.Take(8) // capacity, design_capacity
	percent, status := w.float32(), w.Uint(1)
	w.Take(3)     // health, technology, present
	w.Sequence(4) // cell_voltage
	if temperatures {
		w.Sequence(4)
	}
	w.Sequence(1) // location
	w.Sequence(1) // serial_number

	d := &iface.PowerData{}
	set := func(field *float32, mask uint32, v float32) {
		if finite(v) {
			*field, d.Valid = v, d.Valid|mask
		}
	}
	set(&d.Volts, iface.PowerMaskVolts, volts)
	set(&d.Watts, iface.PowerMaskWatts, 0-amperes*volts)
	set(&d.Joules, iface.PowerMaskJoules, ampereHours*3600*volts)
	if percent >= 0 { // some drivers send a negative number instead of NaN
		set(&d.Percent, iface.PowerMaskPercent, percent*scale)
	}
	if status >= 1 && status <= 4 { // charging, discharging, not charging, full
		d.Charging, d.Valid = [...]int32{1, -1, 0, 0}[status-1], d.Valid|iface.PowerMaskCharging
	}
	return d
}

// Package published converts clients' readings to Player messages, and detects
// duplicates among them. See ../hosting/DESIGN.md.
package published

import (
	"errors"
	"hash/fnv"
	"io"
	"math"
	"slices"
	"time"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Subtype is that of every published message.
const Subtype = 1

// Bounds of a reading's ranges.
const (
	maxLaser = 8192
	maxSonar = 256
)

// Reading is a published reading as a Player message. Brokers forward it as JSON.
type Reading struct {
	ID        uint64           `json:"id,omitempty"` // the Hash of the client's id; 0: none
	Interface player.Interface `json:"interface"`
	Index     uint16           `json:"index,omitempty"`
	Time      *float64         `json:"time,omitempty"`     // s; nil: the robot's broker decides
	Bearings  []float64        `json:"bearings,omitempty"` // rad, of a sonar's elements
	World     string           `json:"world,omitempty"`
	Body      []byte           `json:"body"`
	Delay     time.Duration    `json:"delay,omitempty"` // for which it may have been in transit
}

// Addr returns the address of the reading's device.
func (r *Reading) Addr() player.Addr { return player.Addr{Interf: r.Interface, Index: r.Index} }

// Payload decodes the body.
func (r *Reading) Payload() (any, error) {
	form, ok := iface.Lookup(r.Interface, player.Data, Subtype)
	if !ok {
		return nil, errors.New("the interface " + r.Interface.String() + " has no readings")
	}
	payload := form.New()
	return payload, form.Decode(r.Body, payload)
}

// Hash identifies a list of strings. It is never 0, and is stored, so it must not change.
func Hash(parts ...string) uint64 {
	h := fnv.New64a()
	for _, p := range parts {
		_, _ = io.WriteString(h, p+"\xff") // a hash does not fail, and UTF-8 lacks that byte
	}
	return max(h.Sum64(), 1)
}

// Parse checks and converts a reading. An error names the field at fault.
func Parse(m *protocol.Publish) (*Reading, error) {
	if invalid := m.Validate(); invalid != nil {
		return nil, invalid
	}
	r, o := &Reading{Index: uint16(m.Index), Time: m.Time, World: m.World}, readObject(m.Reading)
	if m.ID != "" {
		r.ID = Hash(m.ID)
	}
	var payload any
	switch m.Interface {
	case "laser":
		r.Interface, payload = player.InterfaceLaser, laser(o)
	case "sonar":
		r.Interface = player.InterfaceSonar
		payload, r.Bearings = sonar(o)
	case "position":
		r.Interface, payload = position(o)
	case "power":
		r.Interface, payload = player.InterfacePower, power(o)
	default:
		r.Interface, payload = player.InterfaceCustom, custom(o)
	}
	if o.err == nil {
		r.Body, o.err = iface.Append(nil, payload)
	}
	return r, o.err
}

func laser(o *object) *iface.LaserData {
	o.allow(view.KindLaser)
	d := &iface.LaserData{Ranges: ranges(o, maxLaser), MaxRange: float32(o.number("max_range", 0))}
	if d.MaxRange < 0 {
		o.fail("max_range", "negative; expected metres")
	}
	steps := float64(max(len(d.Ranges)-1, 0))
	span := o.number("resolution", math.Pi/max(steps, 1)) * steps
	from := o.finite("angle_min", o.finite("angle_max", span/2)-span)
	to := o.finite("angle_max", from+span)
	d.MinAngle, d.MaxAngle, d.Resolution = float32(from), float32(to), float32((to-from)/max(steps, 1))
	for _, v := range o.perRange("intensities", len(d.Ranges)) {
		d.Intensity = append(d.Intensity, uint8(math.Round(max(0, min(v, math.MaxUint8)))))
	}
	return d
}

func sonar(o *object) (d *iface.SonarData, bearings []float64) {
	o.allow(view.KindSonar, "bearings")
	d = &iface.SonarData{Ranges: ranges(o, maxSonar)}
	return d, o.perRange("bearings", len(d.Ranges))
}

func ranges(o *object, limit int) (all []float32) {
	if !o.has("ranges") {
		o.fail("ranges", "missing; expected a list of numbers")
	}
	for _, r := range o.numbers("ranges", limit) {
		all = append(all, float32(r))
	}
	return all
}

func position(o *object) (player.Interface, any) {
	o.allow(view.KindPosition, "pose")
	v := func(name string) float64 { return o.finite(name, 0) }
	for _, name := range []string{"x", "y"} {
		if o.values[name] != nil && !o.has(name) { // 0 would place the robot at the origin
			o.fail(name, "null; expected metres")
		}
	}
	var stall uint8
	if o.boolean("stall") {
		stall = 1
	}
	if !slices.ContainsFunc([]string{"z", "roll", "pitch", "vz", "vroll", "vpitch"}, o.has) {
		return player.InterfacePosition2D, &iface.Position2DData{
			Pos: iface.Pose2D{Px: v("x"), Py: v("y"), Pa: v("yaw")}, Vel: iface.Pose2D{Px: v("vx"), Py: v("vy"), Pa: v("vyaw")}, Stall: stall,
		}
	}
	return player.InterfacePosition3D, &iface.Position3DData{
		Pos:   iface.Pose3D{Px: v("x"), Py: v("y"), Pz: v("z"), Proll: v("roll"), Ppitch: v("pitch"), Pyaw: v("yaw")},
		Vel:   iface.Pose3D{Px: v("vx"), Py: v("vy"), Pz: v("vz"), Proll: v("vroll"), Ppitch: v("vpitch"), Pyaw: v("vyaw")},
		Stall: stall,
	}
}

func power(o *object) *iface.PowerData {
	o.allow(view.KindPower)
	d := &iface.PowerData{}
	v := func(name string, mask uint32) float32 {
		if o.has(name) {
			d.Valid |= mask
		}
		return float32(o.finite(name, 0))
	}
	d.Volts, d.Watts = v("volts", iface.PowerMaskVolts), v("watts", iface.PowerMaskWatts)
	d.Joules, d.Percent = v("joules", iface.PowerMaskJoules), v("percent", iface.PowerMaskPercent)
	charging := v("charging", iface.PowerMaskCharging)
	if charging != 0 && charging != 1 && charging != -1 {
		o.fail("charging", "%g; expected 1, 0 or -1", charging)
	}
	d.Charging = int32(charging)
	return d
}

func custom(o *object) *iface.CustomData {
	d := &iface.CustomData{}
	for _, name := range o.names {
		if name == "time" || name == "index" { // as in a notification
			o.number(name, 0)
			continue
		}
		if !iface.ValidCustomName(name) {
			o.fail(name, "not a field name; expected up to %d ASCII letters, digits and underscores, with no digit first", iface.MaxCustomName)
		}
		f := iface.CustomField{Name: name}
		switch o.values[name][0] {
		case 't':
			f.Type, f.Number = iface.CustomBool, 1
		case 'f':
			f.Type = iface.CustomBool
		case '"':
			f.Type, f.Text = iface.CustomText, o.text(name, iface.MaxCustomText)
		case '[', '{':
			o.fail(name, "a list or an object; expected a number, a boolean or a string")
		default:
			f.Type, f.Number = iface.CustomNumber, o.number(name, math.NaN())
		}
		if d.Fields = append(d.Fields, f); len(d.Fields) > iface.MaxCustomFields {
			o.tooMany()
		}
	}
	return d
}

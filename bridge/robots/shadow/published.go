package shadow

import (
	"slices"

	"callboard/player"
	"callboard/player/iface"
)

// Published describes a published device, with messages that the active has tested.
// The standby has no other source for them.
type Published struct {
	Robot    string      `wire:"1"`
	Version  uint64      `wire:"2"` // of the matcher
	Addr     player.Addr `wire:"3"`
	Silent   bool        `wire:"4"` // its publishers are gone
	Bearings []float64   `wire:"5"` // rad, of a sonar's elements
	Messages []Message   `wire:"6"`
	World    string      `wire:"7"`

	IsRepeated bool `wire:"8"` // subscribers have had the messages
}

func (*Published) item() {}

// Device returns the device that x describes: old, which may be nil, if nothing has changed.
func (x *Published) Device(old *player.Device) *player.Device {
	if old != nil && old.Annotation.Silent == x.Silent &&
		slices.EqualFunc(old.Geometry.Elements, x.Bearings, func(e player.Pose, yaw float64) bool { return e.Yaw == yaw }) {
		return old
	}
	d := &player.Device{
		Addr: x.Addr, Robot: x.Robot, World: x.World, Driver: "published", Geometry: &player.Geometry{},
		Annotation: player.Annotation{Published: true, Silent: x.Silent},
	}
	for _, yaw := range x.Bearings {
		d.Geometry.Elements = append(d.Geometry.Elements, player.Pose{Yaw: yaw})
	}
	return d
}

// Published notes a change or messages of a published device. x must not change afterwards.
func (t *Trail) Published(x *Published) {
	kept := *x
	if i := slices.IndexFunc(t.published, func(p Published) bool { return p.Addr == x.Addr }); i >= 0 {
		all := slices.Concat(t.published[i].Messages, x.Messages)
		kept.Messages = all[max(0, len(all)-2):] // the latest reading and prev
		t.published = slices.Delete(t.published, i, i+1)
	}
	t.published = append(t.published, kept)
	t.note(x)
}

// Drop removes the trail of a robot that is forgotten.
func (r *Recorder) Drop(t *Trail) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.trails = slices.DeleteFunc(r.trails, func(other *Trail) bool { return other == t })
}

// publish repeats what the active did with a published device.
func (r *Robot) publish(x *Published) {
	d := x.Device(nil)
	if r.Annotate != nil {
		d.Annotation = r.Annotate(d.Addr, d.Annotation)
	}
	r.session.Changed(d)
	r.session.SetRepeating(x.IsRepeated)
	defer r.session.SetRepeating(false)
	for _, m := range x.Messages {
		form, ok := iface.Lookup(d.Interf, player.Data, m.Subtype)
		if !ok {
			continue
		}
		if payload := form.New(); form.Decode(m.Body, payload) == nil {
			r.session.Arrive(player.Reading{Device: d, Subtype: m.Subtype, Time: m.Time, Payload: payload})
		}
	}
	r.trail.Published(x)
}

package replay

import (
	"slices"

	"callboard/player"
	"callboard/player/run"
)

// recorded is what a feed has read about a device so far.
type recorded struct {
	device     *player.Device
	annotation *player.Annotation // resolved, because clients do not see the recorded drivers
}

// firstAnnotation returns the annotation that d has until the feed has read one.
func firstAnnotation(d *player.Device, robot run.Robot) player.Annotation {
	if i := slices.IndexFunc(robot.Begun, func(b *player.Device) bool { return b.Addr == d.Addr }); i >= 0 {
		d = robot.Begun[i]
	}
	return d.Resolved(robot.Devices)
}

// annotate notes the annotation of d, which is served as to. Every reading
// carries its own, so a new correction needs no event. Other changes do: no
// reading follows when a device falls silent.
func (f *feed) annotate(b *batch, to *device, d *player.Device) {
	old, a := f.recorded[to].annotation, d.Resolved(to.robot)
	f.recorded[to] = recorded{d, &a}
	if old != nil {
		moved := *old
		if moved.Correction = a.Correction; moved == a {
			return
		}
	}
	if f.started {
		b.events = append(b.events, event{device: to, answer: &a})
	}
}

// start adds the annotations in effect at the first replayed message. Clients
// do not see the changes in the part that was skipped.
func (f *feed) start(b *batch) {
	f.started = true
	for to, r := range f.recorded {
		b.events = append(b.events, event{device: to, answer: r.annotation})
	}
}

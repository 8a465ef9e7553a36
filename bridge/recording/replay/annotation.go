package replay

import (
	"cmp"
	"math"

	"callboard/bridge/recording"
	"callboard/player"
)

// recorded is what a feed has read about a device so far.
type recorded struct {
	device     *player.Device
	annotation *player.Annotation // resolved, because clients do not see the recorded drivers
}

// begunDevices returns a robot's devices as they were when its first session began.
func begunDevices(robot recording.Robot) map[player.Addr]*player.Device {
	begun := map[player.Addr]*player.Device{}
	for _, d := range robot.Begun {
		begun[d.Addr] = cmp.Or(begun[d.Addr], d)
	}
	return begun
}

// annotate notes the annotation of d, which is served as to. Every reading
// carries its own, so a new correction needs no event. Other changes do: no
// reading follows when a device falls silent.
func (f *feed) annotate(b *batch, to *device, d *player.Device) {
	old, a := f.recorded[to].annotation, d.Resolved(to.robot)
	f.recorded[to] = recorded{d, &a}
	if old != nil {
		if !a.Replayed {
			a.Replayed, a.Lag = old.Replayed, old.Lag
		}
		moved := *old
		if moved.Correction, moved.Lag = a.Correction, a.Lag; moved == a {
			return
		}
	}
	if f.started {
		b.events = append(b.events, event{device: to, answer: &a})
	}
}

// noteLag annotates a pose or a published reading with its recorded arrival time, so that a
// broker aligns the robots' clocks as it did then. Alignment rests on the least lags, so small
// increases are not sent. A recording of a replay has the original lags already.
func (f *feed) noteLag(to *device, rec *recording.Record) {
	const fall, rise = 0.001, 0.05 // s
	d := rec.Device
	isPose := d.Interf == player.InterfacePosition2D || d.Interf == player.InterfacePosition3D
	if !isPose && !d.Annotation.Published || d.Annotation.Replayed || !f.several {
		return
	}
	lag := 0.0
	if !rec.Logged.IsZero() {
		lag = math.Round(float64(rec.Logged.UnixMicro())-rec.Header.Timestamp*1e6) / 1e6
	}
	old := f.recorded[to].annotation
	if math.IsNaN(lag) || math.IsInf(lag, 0) || old.Replayed && old.Lag-fall < lag && lag < old.Lag+rise {
		return
	}
	a := *old
	a.Replayed, a.Lag = true, lag
	f.recorded[to] = recorded{d, &a}
}

// start adds the annotations in effect at the first replayed message. Clients
// do not see the changes in the part that was skipped.
func (f *feed) start(b *batch) {
	f.started = true
	f.outages.addOngoing(b)
	for to, r := range f.recorded {
		b.events = append(b.events, event{device: to, answer: r.annotation})
	}
}

package view

import (
	"cmp"
	"math"
	"slices"

	"callboard/player"
)

// Delay replays copies of a robot's readings in time order, so that a tick sees the
// robot as it was although newer readings have arrived. The zero value is empty.
type Delay struct {
	queues []*delayQueue
	count  uint64        // of queued readings, to keep the order of simultaneous ones
	step   []*delayQueue // of the readings that were replayed last
	robot  Robot
}

// Moment orders a robot's readings across restarts and time resets.
type Moment struct {
	Epoch uint32
	Time  int64 // µs
}

// Compare returns -1, 0 or 1 as m is before, at or after o.
func (m Moment) Compare(o Moment) int {
	return cmp.Or(cmp.Compare(m.Epoch, o.Epoch), cmp.Compare(m.Time, o.Time))
}

func (m Moment) seconds() float64 { return float64(m.Time) / 1e6 }

// delayQueue holds the waiting readings of one device.
type delayQueue struct {
	waiting []delayed
	free    []View
	at      Moment // of the device's latest view
	newest  Moment // of the last reading queued
	device
}

type delayed struct {
	at     Moment
	number uint64
	view   View
}

// Robot returns the state after the replayed readings. Callers must not give it messages.
func (d *Delay) Robot() *Robot { return &d.robot }

// Follow drops the devices of other kinds, and adds r's latest readings for devices
// that are new. Those readings are visible at every tick of the epoch.
func (d *Delay) Follow(r *Robot, kinds Kinds, epoch uint32) {
	d.queues = slices.DeleteFunc(d.queues, func(q *delayQueue) bool {
		return !kinds.Has(q.kind.Set()) || q.kind == KindTopic && !r.Reports(q.dev.Addr)
	})
	for _, v := range r.sorted {
		if v.latest == nil || !kinds.Has(v.kind.Set()) {
			continue
		}
		if q := d.queue(r, v.dev, v.kind); q.latest == nil && len(q.waiting) == 0 {
			q.latest, q.at = copyView(v.kind, nil, v.latest), Moment{epoch, math.MinInt64}
			if v.previous != nil {
				q.previous = copyView(v.kind, nil, v.previous)
			}
		}
	}
	d.index()
}

// queue finds or adds the queue of one of r's devices.
func (d *Delay) queue(r *Robot, dev *player.Device, k Kind) *delayQueue {
	for _, q := range d.queues {
		if q.kind == k && q.dev.Interf == dev.Interf && q.dev.Index == dev.Index {
			if changed := q.dev != dev && !q.corrects(dev); changed {
				q.dev = dev
				d.index()
			}
			return q
		}
	}
	v := r.devices.get(dev.Addr)
	q := &delayQueue{device: device{dev: dev, interf: v.interf, name: v.name, kind: k, usable: true, schema: v.schema}}
	d.queues = append(d.queues, q)
	d.index()
	return q
}

// index rebuilds the robot's lists of devices.
func (d *Delay) index() {
	slices.SortFunc(d.queues, func(a, b *delayQueue) int {
		return cmp.Or(cmp.Compare(a.dev.Index, b.dev.Index), cmp.Compare(a.dev.Interf, b.dev.Interf))
	})
	r := &d.robot
	r.sorted = nil
	r.byKind = [AllKinds][]*device{}
	r.have = 0
	r.several = 0
	var all []*player.Device
	for _, q := range d.queues {
		r.sorted = append(r.sorted, &q.device)
		r.byKind[q.kind] = append(r.byKind[q.kind], &q.device)
		all = append(all, q.dev)
		r.several |= r.have & q.kind.Set()
		r.have |= q.kind.Set()
	}
	base := player.Base(all)
	r.base = slices.IndexFunc(r.byKind[KindPosition], func(v *device) bool { return v.dev == base })
}

// Push queues a reading of r. If its device then has more than limit waiting, the
// caller must Advance to the oldest.
func (d *Delay) Push(r *Robot, a *Arrival, at Moment, limit int) (oldest Moment, full bool) {
	q := d.queue(r, a.Device, a.Kind)
	var spare View
	if n := len(q.free); n > 0 {
		spare, q.free = q.free[n-1], q.free[:n-1]
	}
	for i := len(q.waiting) - 1; i >= 0 && q.waiting[i].at.Compare(at) > 0; i-- {
		q.waiting[i].at = at // the device's clock has since been found to be ahead
	}
	d.count++
	q.waiting, q.newest = append(q.waiting, delayed{at, d.count, copyView(a.Kind, spare, a.View)}), at
	return q.waiting[0].at, len(q.waiting) > limit
}

// pop makes the oldest waiting reading the latest.
func (q *delayQueue) pop() {
	const short = 8
	next := q.waiting[0]
	if q.previous != nil && len(q.free) < short {
		q.free = append(q.free, q.previous)
	}
	if next.at.Epoch != q.at.Epoch {
		q.latest = nil
	}
	q.previous = q.latest
	q.latest = next.view
	q.at = next.at
	q.time = next.at.seconds()
	if len(q.waiting) > short {
		q.waiting[0], q.waiting = delayed{}, q.waiting[1:]
	} else {
		q.waiting = slices.Delete(q.waiting, 0, 1)
	}
}

// Through returns the time up to which all devices of the given kinds have reported
// in an epoch, or math.MinInt64 if one of r's has not.
func (d *Delay) Through(r *Robot, kinds Kinds, epoch uint32) int64 {
	through := int64(math.MaxInt64)
	for _, v := range r.sorted {
		if !v.usable || !kinds.Has(v.kind.Set()) || v.kind == KindTopic { // a topic may never report
			continue
		}
		i := slices.IndexFunc(d.queues, func(q *delayQueue) bool { return q.name == v.name && q.newest.Epoch == epoch })
		if i < 0 {
			return math.MinInt64
		}
		through = min(through, d.queues[i].newest.Time)
	}
	return through
}

// Step is the readings of different devices that share a moment. It is valid only during the call that hands it over.
type Step struct{ delay *Delay }

// Len returns the number of readings.
func (s Step) Len() int { return len(s.delay.step) }

// Arrival returns a reading beside all others of the step. It is valid until the next call.
func (s Step) Arrival(i int) *Arrival { return s.delay.robot.arrive(&s.delay.step[i].device) }

// KindsAfter returns the kinds of the readings that arrived after one.
func (s Step) KindsAfter(i int) (kinds Kinds) {
	for _, q := range s.delay.step[i+1:] {
		kinds |= q.kind.Set()
	}
	return kinds
}

// Advance replays the readings up to a moment, and passes each whole step to sample unless that
// is nil. Readings of earlier epochs are discarded.
func (d *Delay) Advance(to Moment, sample func(Step)) {
	for _, q := range d.queues {
		for len(q.waiting) > 0 && q.waiting[0].at.Epoch < to.Epoch {
			q.pop()
		}
		if q.at.Epoch < to.Epoch {
			q.latest, q.previous = nil, nil
		}
	}
	for next := d.oldest(to); next != nil; {
		at := next.waiting[0].at
		d.step = d.step[:0]
		for next != nil && next.waiting[0].at == at && !slices.Contains(d.step, next) {
			next.pop()
			d.step = append(d.step, next)
			next = d.oldest(to)
		}
		if sample != nil {
			sample(Step{d})
		}
	}
}

// oldest returns the queue with the oldest waiting reading up to a moment, or nil.
func (d *Delay) oldest(to Moment) (first *delayQueue) {
	best := delayed{at: to, number: math.MaxUint64}
	for _, q := range d.queues {
		if len(q.waiting) > 0 && cmp.Or(q.waiting[0].at.Compare(best.at), cmp.Compare(q.waiting[0].number, best.number)) < 0 {
			first = q
			best = q.waiting[0]
		}
	}
	return first
}

// Tick adds the latest readings at a moment to a tick's arrival. Of each kind it
// takes the selected device with the lowest index, else the lowest; of positions, the base.
func (d *Delay) Tick(a *Arrival, at Moment, selects func(interf, name string) bool) {
	var chosen Kinds
	a.Topics = Topics{&d.robot}
	a.several = d.robot.several & scanKinds
	for _, q := range d.queues {
		switch k := q.kind; {
		case q.latest == nil || q.at.Compare(at) > 0 || chosen.Has(k.Set()):
		case k == KindPosition:
			if d.robot.byKind[k][d.robot.Base(selects)] == &q.device {
				a.Have, a.HavePrev = a.Now.setPosition(q.latest, a.Have), a.Prev.setPosition(q.previous, a.HavePrev)
			}
		case q.isSelected(selects):
			chosen |= k.Set()
			fallthrough
		case !a.Have.Has(k.Set()):
			q.putInto(a)
		}
	}
}

// TickArrival returns the arrival of a tick without any readings. before is the
// previous tick, or nil. The result is valid until r's next arrival.
func (r *Robot) TickArrival(d *player.Device, now, before *Nearest) *Arrival {
	a := &r.arrival
	*a = Arrival{} // a literal with values would be built elsewhere, and then copied
	a.Device = d
	a.Interface = Proximity
	a.Name = Proximity + ":0"
	a.Kind = KindNearest
	a.Time = now.Time
	a.View = now
	a.Have = KindNearest.Set()
	if a.Now.Nearest, a.Prev.Nearest = now, before; before != nil {
		a.HavePrev = KindNearest.Set()
	}
	return a
}

package view

// Alternatives appends the other ways to see a tick that Tick has filled: one for each further
// selected device. As with a reading, a device stands beside those of the same index.
func (d *Delay) Alternatives(dst []Arrival, tick *Arrival, at Moment, selects func(interf, name string) bool) []Arrival {
	omitted := func(q *delayQueue) bool {
		visible := q.latest != nil && q.at.Compare(at) <= 0
		return visible && q.kind != KindPosition && q.kind != KindTopic && tick.Now.Of(q.kind) != q.latest && q.isSelected(selects)
	}
	for _, q := range d.queues {
		if !omitted(q) || q.standsIn(dst) {
			continue
		}
		dst = append(dst, *tick)
		alternative := &dst[len(dst)-1]
		for _, other := range d.queues {
			if other.dev.Index == q.dev.Index && omitted(other) {
				other.putInto(alternative)
			}
		}
		q.putInto(alternative)
	}
	return dst
}

func (q *delayQueue) standsIn(all []Arrival) bool {
	for i := range all {
		if all[i].Now.Of(q.kind) == q.latest {
			return true
		}
	}
	return false
}

// putInto makes the device stand for its kind in an arrival.
func (q *delayQueue) putInto(a *Arrival) {
	a.Now.set(q.kind, q.latest)
	a.Have |= q.kind.Set()
	a.HavePrev &^= q.kind.Set()
	if q.previous != nil {
		a.Prev.set(q.kind, q.previous)
		a.HavePrev |= q.kind.Set()
	}
}

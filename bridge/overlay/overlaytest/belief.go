package overlaytest

import (
	"maps"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// belief is what a client has received, kept as the libraries keep it.
type belief struct {
	states       map[string]map[string]protocol.BelievedState // by subscription and robot
	sources      map[string]string                            // by robot
	incarnations map[string]uint64                            // by source

	outdated bool // it has changed since the last hello, which is not welcome yet
	ahead    bool // numbers have come in that time

	updates  map[string]int           // by subscription; each may repeat a state once
	repeats  map[[2]string]int        // by subscription and robot
	void     map[*api.Notify][]string // subscriptions that ended while it was in flight
	outages  map[string]uint64        // by robot: the roster version of its last away
	replaced map[[2]string]bool       // by subscription and robot: the latest state is of an earlier subscription with that id
	gaps     bool                     // the client has had one
}

func newBelief() belief {
	return belief{
		states: map[string]map[string]protocol.BelievedState{}, sources: map[string]string{}, incarnations: map[string]uint64{},
		outages: map[string]uint64{}, updates: map[string]int{}, repeats: map[[2]string]int{}, void: map[*api.Notify][]string{},
		replaced: map[[2]string]bool{},
	}
}

// current reports whether the client's edge knows exactly what it believes.
func (p *client) current() bool { return p.reports || p.anonymous }

// report returns the belief of a hello.
func (p *client) report() *protocol.Belief {
	if !p.reports {
		return nil
	}
	m := &protocol.Belief{Cursors: map[string]protocol.Cursor{}, Robots: maps.Clone(p.belief.sources)}
	for word, num := range p.nums {
		m.Cursors[word] = protocol.Cursor{Incarnation: p.belief.incarnations[word], Seq: num}
	}
	for _, id := range sortedKeys(p.belief.states) {
		for _, robot := range sortedKeys(p.belief.states[id]) {
			m.States = append(m.States, p.belief.states[id][robot])
		}
	}
	return m
}

// forgetStates drops the states of a subscription that ends, and those in flight.
func (p *client) forgetStates(id string) {
	delete(p.belief.states, id)
	flight := p.queue
	if p.next != nil {
		flight = slices.Concat(flight, p.next.queue)
	}
	for _, m := range flight {
		p.voidFor(m, id)
	}
}

func (p *client) voidFor(m any, id string) {
	if n, is := m.(*api.Notify); is {
		p.belief.void[n] = append(p.belief.void[n], id)
	}
}

// believe takes a notification that is new to the client. States must alternate.
// Replaced lists the ids whose states are of a subscription that a newer one has replaced.
func (p *client) believe(m *api.Notify, replaced ...string) {
	b, r := &p.belief, m.Reading
	p.inOrder(m)
	changed := m.Source == protocol.Corrections || m.Skipped > 0 && p.hasChanges()
	if m.Source != protocol.Corrections && b.sources[r.Robot] != m.Source && len(p.subs) > 0 {
		b.sources[r.Robot], changed = m.Source, true
	}
	for _, n := range m.Subscriptions {
		if changed = changed || n.State != nil; n.State == nil || slices.Contains(b.void[m], n.ID) {
			continue
		}
		k := [2]string{n.ID, r.Robot}
		movedTooSoon := b.replaced[k] // the source had not heard of the new subscription
		conflates := p.subs[n.ID] != nil && p.subs[n.ID].sub.Keep == protocol.KeepLatest
		b.replaced[k] = slices.Contains(replaced, n.ID)
		if was, had := b.states[n.ID][r.Robot]; had && was.State == *n.State {
			b.repeats[k]++
			// Each term is a case of docs/4-programs/delivery.md#repeated-and-missing-states.
			inDoubt := !p.c.calmRobots || p.c.corrects[p] || conflates || movedTooSoon
			if b.repeats[k] > b.updates[n.ID] && (p.current() || !inDoubt) {
				failf("%s is told twice that %s of %s is %v, now as %s #%d", p.name, n.ID, r.Robot, was.State, m.Source, m.Seq)
			}
		}
		if b.states[n.ID] == nil {
			b.states[n.ID] = map[string]protocol.BelievedState{}
		}
		b.states[n.ID][r.Robot] = protocol.BelievedState{ID: n.ID, Robot: r.Robot, State: *n.State, Interface: r.Interface, Time: r.Time}
		p.c.marks["changes"]++
	}
	p.received(changed)
}

// replacedIn lists the ids that an earlier subscription has matched, and not the present one.
func (p *client) replacedIn(g given) (ids []string) {
	for _, s := range g.by {
		if a := p.subs[s.ID]; a != nil && !slices.Contains(a.versions, s) {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// inOrder checks that no correction revives a state from before an outage, and that no event
// overtakes a reading that takes the same links.
func (p *client) inOrder(m *api.Notify) {
	r := m.Reading
	switch early := r.Roster != 0 && r.Roster < p.belief.outages[r.Robot] && r.Robot != twin && !p.c.cfg.Fleet; {
	case !early:
	case m.Source == protocol.Corrections && *m.Subscriptions[0].State:
		failf("%s: reading %s makes a state true after its robot was away", p.name, numberOf(r))
	case m.Source != protocol.Corrections && p.c.calmRobots && len(p.c.links) < len(p.c.brokers):
		failf("%s: reading %s comes after the away that followed it", p.name, numberOf(r))
	}
}

// received notes numbers that an unanswered hello does not report.
func (p *client) received(changed bool) {
	if p.next != nil && p.reports {
		p.belief.ahead, p.belief.outdated = true, p.belief.outdated || changed
	}
}

func (p *client) hasChanges() bool {
	for _, a := range p.subs {
		if a.sub.Trigger == protocol.TriggerChange {
			return true
		}
	}
	return false
}

// takeIncarnations moves cursors, unless the broker does not know where they are.
func (p *client) takeIncarnations(all map[string]uint64) {
	if p.next == nil && p.belief.ahead {
		p.detach()
		p.attach(p.at)
		return
	}
	maps.Copy(p.belief.incarnations, all)
	p.received(true)
}

// dropStates repeats the hello if a duplicate names a state. The old connection delivered that
// number without it, but the new broker counts it as received.
func (p *client) dropStates(m *api.Notify) {
	hasState := slices.ContainsFunc(m.Subscriptions, func(n protocol.Matched) bool { return n.State != nil })
	if hasState && p.reports && p.next == nil {
		p.c.marks["hello after a duplicate"]++
		p.detach()
		p.attach(p.at)
	}
}

// corrected takes a notification of the edge's own.
func (p *client) corrected(m *api.Notify) {
	if m.Seq <= p.nums[m.Source] {
		failf("%s: correction #%d has a number that was used before", p.name, m.Seq)
	}
	if n := m.Subscriptions[0]; *n.State && numberOf(m.Reading) != string(m.Reading.JSON) && numberOf(m.Reading) != string(m.Reading.Messages) {
		failf("%s: %s is corrected to true without its reading", p.name, n.ID)
	}
	p.wire[m.Source], p.nums[m.Source] = m.Seq, m.Seq
	p.believe(m)
	p.c.marks["corrected"]++
	if p.told != nil {
		p.told(m)
	}
	p.acknowledgeOne(m.Source)
}

// words lists the client's sources that brokers number, sorted.
func (p *client) words() []string {
	return slices.DeleteFunc(sortedKeys(p.nums), func(word string) bool { return word == protocol.Corrections })
}

package overlaytest

import (
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/overlay"
	"callboard/subscribe/protocol"
)

// test tests a reading by a subscription: one to changes is told its state at
// first and when it changes.
func (s *testedSet) test(sub *overlay.Subscription, reading int) (named protocol.Matched, matches bool) {
	holds := reading%len(sub.Condition) == 0
	if sub.Trigger != protocol.TriggerChange {
		return protocol.Matched{ID: sub.ID}, holds
	}
	if was, told := s.states[sub.ID]; told && was == holds {
		return named, false
	}
	s.states[sub.ID] = holds
	state := holds
	return protocol.Matched{ID: sub.ID, State: &state}, true
}

// ends reports whether a subscription was told last that it is true: that ends
// with the robot's session.
func (s *testedSet) ends(sub *overlay.Subscription, _ int) (named protocol.Matched, was bool) {
	if !s.states[sub.ID] {
		return named, false
	}
	s.states[sub.ID] = false
	return protocol.Matched{ID: sub.ID, State: new(bool)}, true
}

// leave is what a robot's session tells as it ends: states that were true are
// false. If its broker stands still, that comes with what waits.
func (c *cluster) leave(i int) {
	if c.appeared[i] {
		c.reading++
		c.match(i, (*testedSet).ends)
	}
}

// changes are the states that a client's subscriptions to changes were told, by
// subscription and robot.
type changes struct {
	states map[[2]string]bool
	from   map[[2]string]string // source words
	trues  map[[2]string]toldTrue
	unseen map[[2]string]bool // false was written in a source broker's place, and the client has not had it
	begun  map[string]int     // how often each has begun: what is under way may be of the one before
	anew   map[string]bool    // those that began by a subscribe: they are to be told their state
	at     map[string][]int   // the edges that have not confirmed so yet: should one crash, they need not be told
	apart  map[int]int        // by edge: periods in a row in which it has not reached the client's
	lost   bool               // something was given up: what was told is not known
}

// toldTrue is the reading with which a state was told to be true last.
type toldTrue struct {
	reading string
	again   bool // it was so the time before, too
}

// begin forgets the states of a subscription that ends or begins anew.
func (s *changes) begin(id string) {
	if s.begun == nil {
		s.begun, s.anew, s.at = map[string]int{}, map[string]bool{}, map[string][]int{}
	}
	s.begun[id]++
	s.anew[id] = false
	delete(s.at, id)
	for k := range s.states { // each by itself: order decides nothing
		if k[0] == id {
			delete(s.states, k)
		}
	}
}

// confirmed takes a subscribed, which says so: all source brokers have heard of it. If
// one has not, or there is no answer, its beginning may be lost with the edge. Another
// edge, which has it from a hello, cannot know.
func (s *changes) confirmed(m *protocol.Subscribed, edge int) {
	if (m.Warning == "" || strings.HasPrefix(m.Warning, "nobody")) && slices.Contains(s.at[m.ID], edge) {
		delete(s.at, m.ID)
	}
}

// edgeCrashed takes note that an edge has ended with what it had not handed over.
func (p *client) edgeCrashed(x int) {
	for id, at := range p.changes.at { // each by itself: order decides nothing
		if slices.Contains(at, x) {
			p.changes.anew[id] = false
			p.forgetInPlace(id, x)
			p.c.marks["begun in vain"]++
		}
	}
}

// forgetInPlace forgets what an edge has told of a subscription in the place of source
// brokers. It was under way, and is of the one before: the new one has had no true.
func (p *client) forgetInPlace(id string, edge int) {
	for k, from := range p.changes.from { // each by itself: order decides nothing
		if k[0] == id && inPlace(from, k[1], edge) {
			delete(p.changes.states, k)
		}
	}
}

// inPlace reports whether a source word is an edge's own, and the robot another broker's.
func inPlace(source, robot string, edge int) bool {
	return robot != robotName(edge) && strings.HasPrefix(source, string(brokerName(edge))+".")
}

// askedAnew takes note of the epochs with which a source broker is asked to have a
// subscription begin anew. The subscribes up to such an epoch may still be under way.
func (c *cluster) askedAnew(m overlay.Message) {
	if routed, is := m.(*overlay.RoutedMessage); is {
		if watch, is := routed.Body.(*overlay.Watch); is {
			for _, again := range watch.Again {
				if again.Since != (overlay.Epoch{}) {
					c.anew[again.Key] = append(c.anew[again.Key], again.Since)
				}
			}
		}
	}
}

// edgesApart takes note, once a period, of the edges that do not reach the client's. One that
// does not for a lease forgets what it has not handed over.
func (p *client) edgesApart(reached map[int]bool) {
	const lease = 4 // periods
	if p.changes.apart == nil {
		p.changes.apart = map[int]int{}
	}
	for x := range p.c.brokers {
		if p.changes.apart[x]++; reached[x] {
			p.changes.apart[x] = 0
		} else if p.changes.apart[x] == lease {
			p.edgeCrashed(x)
		}
	}
}

// writtenChange takes what an edge writes to a client's connection.
func (p *client) writtenChange(m *overlay.Notify, edge int) {
	for _, n := range m.Subscriptions {
		if n.State != nil && !*n.State && inPlace(m.Source, m.Reading.Robot, edge) {
			if p.changes.unseen == nil {
				p.changes.unseen = map[[2]string]bool{}
			}
			p.changes.unseen[[2]string{n.ID, m.Reading.Robot}] = true
		}
	}
}

// toldChange takes what a client is told of changes: true and false take turns.
func (p *client) toldChange(m *overlay.Notify) {
	for _, n := range m.Subscriptions {
		if n.State == nil || p.changes.lost || !p.c.changesHold {
			continue
		}
		if p.changes.states == nil {
			p.changes.states, p.changes.from = map[[2]string]bool{}, map[[2]string]string{}
			p.changes.trues = map[[2]string]toldTrue{}
		}
		k := [2]string{n.ID, m.Reading.Robot}
		// False may come twice of a robot whose broker was out of reach: of the edge in
		// its place, and of the broker. True may, if the edge that told has died.
		from := m.Source
		if m.Reading.Robot != robotName(p.at) && p.key(from).Source == brokerName(p.at) { // an edge forgets what it has told when the client leaves
			from += " under " + strconv.FormatUint(p.connAs, 10)
		}
		twice := *n.State || p.changes.from[k] == from
		if last := p.changes.trues[k]; *n.State {
			now := toldTrue{numberOf(m.Reading), numberOf(m.Reading) == last.reading}
			if last.again && now.again && len(p.edges) > 1 && m.Reading.Robot == robotName(p.at) {
				twice = false // it was given again twice, and the source's own broker passes over neither
			}
			p.changes.trues[k] = now
		}
		if *n.State && p.changes.unseen[k] && len(p.edges) > 1 && p.changes.trues[k].again {
			twice = false // the false between was lost with a connection, and this edge may not have heard of that
		}
		delete(p.changes.unseen, k)
		if was, told := p.changes.states[k]; told && was == *n.State && twice && p.changes.begun[n.ID] == 1 && (!was || p.c.stats().Doubted == 0) {
			failf("%s is told twice that %s of %s is %v, now as %s #%d", p.name, n.ID, m.Reading.Robot, was, m.Source, m.Seq)
		}
		p.changes.states[k], p.changes.from[k] = *n.State, from
		p.c.marks["changes"]++
	}
}

// changed returns what is wrong with the states that a client was told last; "" if
// nothing. In the end all robots are up and have given readings.
func (p *client) changed() string {
	if p.changes.lost || !p.c.changesHold {
		return ""
	}
	for i, reading := range p.c.last {
		for _, id := range sortedKeys(p.subs) {
			state, told := p.changes.states[[2]string{id, robotName(i)}]
			if p.subs[id].sub.Trigger != protocol.TriggerChange { // what was told is of one before with this id
				continue
			}
			if !told && p.changes.anew[id] {
				return id + " of " + robotName(i) + " was told no state since it began"
			}
			if told && state != (reading%len(p.subs[id].sub.Condition) == 0) {
				return id + " of " + robotName(i) + " was told otherwise last"
			}
		}
	}
	return ""
}

package overlaytest

import (
	"cmp"
	"slices"

	"callboard/bridge/overlay/api"
)

// addWays makes both directions of a link.
func (c *cluster) addWays(l link) {
	for _, e := range [][2]int{{l.a, l.b}, {l.b, l.a}} {
		w := &way{from: e[0], to: e[1]}
		c.ways, c.between[e] = append(c.ways, w), w
		c.brokers[w.from].out = append(c.brokers[w.from].out, w)
	}
}

// up begins a session of a link.
func (c *cluster) up(l link) {
	delete(c.cut, l)
	c.session++
	for _, e := range [][2]int{{l.a, l.b}, {l.b, l.a}} {
		c.brokers[e[0]].sessions[e[1]] = c.session
	}
	for _, e := range [][2]int{{l.a, l.b}, {l.b, l.a}} {
		c.step(e[0], &api.LinkUp{Neighbour: brokerName(e[1]), Session: c.session, Cost: c.costAt(e[0], l)})
	}
}

// down ends it: what is in flight is lost.
func (c *cluster) down(l link) {
	if c.cut[l] {
		return
	}
	c.cut[l] = true
	for _, e := range [][2]int{{l.a, l.b}, {l.b, l.a}} {
		if lost := c.between[e].lose(); lost > 0 {
			c.marks["frames lost"] += lost
		}
	}
	for _, e := range [][2]int{{l.a, l.b}, {l.b, l.a}} {
		session := c.brokers[e[0]].sessions[e[1]]
		delete(c.brokers[e[0]].sessions, e[1])
		c.step(e[0], &api.LinkDown{Neighbour: brokerName(e[1]), Session: session})
	}
}

// send puts a frame onto a link, if the session that it is for is the present one.
func (c *cluster) send(x *broker, link api.Link, messages []api.Message) {
	at := slices.IndexFunc(x.out, func(w *way) bool { return c.brokers[w.to].name == link.Neighbour })
	if at < 0 || x.sessions[x.out[at].to] != link.Session || link.Session == 0 {
		return
	}
	c.crossesOnce(link.Neighbour, messages)
	c.floodsOnce(x.out[at], messages)
	c.countSnapshots(messages)
	parts := 0
	for part := range api.Parts(messages, cmp.Or(c.cfg.ReplayBytes, api.ReplayBytes)) {
		for step := range api.Steps(part, cmp.Or(c.stepMembers, api.StepMembers)) {
			c.frames++
			x.out[at].put(frame{link.Session, c.now, c.began(), c.frames, step})
			if c.sent != nil {
				c.sent(x.out[at])
			}
		}
		parts++
	}
	if parts > 1 {
		c.marks["cut replays"]++
	}
}

// countSnapshots counts the hops of questions for a source's states, and of their answers.
func (c *cluster) countSnapshots(messages []api.Message) {
	for _, m := range messages {
		if routed, is := m.(*api.RoutedMessage); is {
			switch routed.Body.(type) {
			case *api.Recall, *api.Recalled:
				c.marks["snapshot hops"]++
			}
		}
	}
}

// crossesOnce fails if a reading is in a frame twice: it names all keys that
// go on over the link.
func (c *cluster) crossesOnce(to api.BrokerID, messages []api.Message) {
	for i, m := range messages {
		n, ok := m.(*api.NotifyMessage)
		if !ok || c.splitReadings[n.Reading.Time] || n.Hits[0].Names[0].State != nil { // a state may be told with a reading that went before
			continue
		}
		for _, other := range messages[:i] {
			if o, ok := other.(*api.NotifyMessage); ok && o.Reading.Time == n.Reading.Time && o.Reading.Robot == n.Reading.Robot {
				failf("reading %v of %s crosses the link to %s twice", n.Reading.Time, n.Reading.Robot, to)
			}
		}
	}
}

// deliver hands the next frame of a link over.
func (c *cluster) deliver(w *way) {
	f := w.take()
	if w.congestion != nil {
		c.noteRound(f.messages)
	}
	messages := clone(f.messages)
	if !c.registryUp {
		messages = slices.DeleteFunc(slices.Clone(messages), ofRegistry)
	}
	c.hearRobots(w.to, messages)
	c.cause = f.cause
	in := &c.received
	if _, still := c.held[w.to]; still || c.steps != nil { // it is kept
		in = &api.FrameReceived{}
	}
	*in = api.FrameReceived{Neighbour: c.brokers[w.from].name, Session: f.session, Messages: messages}
	c.step(w.to, in)
	c.cause = 0
}

// ofRegistry reports whether a message is to or from the registry, or asks it for
// the way: what brokers tell each other of robots does without.
func ofRegistry(m api.Message) bool {
	r, routed := m.(*api.RoutedMessage)
	if !routed {
		return false
	}
	switch r.Body.(type) {
	case *api.Watch, *api.Robots, *api.Told, *api.Recall, *api.Recalled, *api.Salvaged:
		return false
	}
	return true
}

// began tells when that began of which what happens now is an effect.
func (c *cluster) began() api.Instant {
	if c.cause == 0 {
		return c.now
	}
	return c.cause
}

// oldest tells when that began whose effects still are on their way; now if
// there are none.
func (c *cluster) oldest() api.Instant {
	oldest := c.now
	for _, w := range c.busy() {
		for i := range w.queue[w.first:] {
			oldest = min(oldest, w.queue[w.first+i].cause)
		}
	}
	return oldest
}

// busy returns the ways that carry something, in order; until the next call.
func (c *cluster) busy() []*way {
	c.carry = c.carry[:0]
	for _, w := range c.ways {
		if w.busy() {
			c.carry = append(c.carry, w)
		}
	}
	return c.carry
}

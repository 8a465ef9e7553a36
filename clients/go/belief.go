package callboard

import (
	"encoding/json"
	"maps"
	"slices"

	"callboard/subscribe/protocol"
)

// stage is how far a message has come. Hello reports what was received, so that nothing
// arrives twice. State has what was handled, because the queue ends with the process.
type stage int

const (
	stageReceived stage = iota
	stageHandled
)

// byRobot has a value per robot at each stage.
type byRobot[T any] [2]map[string]T

func newByRobot[T any]() *byRobot[T] { return &byRobot[T]{{}, {}} }

// belief holds the robots and states of a session's protocol.Belief. The sequences hold
// its cursors.
type belief struct {
	sources *byRobot[string]
	states  map[string]*byRobot[protocol.BelievedState] // by subscription
}

func newBelief() *belief {
	return &belief{newByRobot[string](), map[string]*byRobot[protocol.BelievedState]{}}
}

func (b *belief) statesOf(id string) *byRobot[protocol.BelievedState] {
	if b.states[id] == nil {
		b.states[id] = newByRobot[protocol.BelievedState]()
	}
	return b.states[id]
}

// forget drops a subscription's states, and the robots that no subscription covers.
func (b *belief) forget(id string, uncovered func(robot string) bool) {
	delete(b.states, id)
	for _, sources := range b.sources {
		maps.DeleteFunc(sources, func(robot, _ string) bool { return uncovered(robot) })
	}
}

// revision is what one message changes in a belief. It refers to the tables themselves,
// so a queued message cannot affect a later session, or a later subscription with its id.
type revision []func(stage)

func (r revision) apply(at stage) {
	for _, set := range r {
		set(at)
	}
}

// revise returns the revision of a notification. For most, it is nil. mu is held.
func (c *Client) revise(n *protocol.Notify) revision {
	r := c.reviseSource(n.Robot, n.Source)
	for _, m := range n.Subscriptions {
		if m.State == nil || c.belief == nil || c.entries[m.ID] == nil {
			continue
		}
		states, s := c.belief.statesOf(m.ID), protocol.BelievedState{ID: m.ID, Robot: n.Robot, State: *m.State}
		if s.State {
			s.Interface, s.Index, s.Time = n.Interface, n.Index, n.Time
		}
		r = append(r, func(at stage) { states[at][s.Robot] = s })
	}
	return r
}

// reviseSource returns the revision of a message about a robot. mu is held.
func (c *Client) reviseSource(robot, source string) revision {
	if c.belief == nil || source == "" || source == protocol.Corrections || c.belief.sources[stageReceived][robot] == source {
		return nil
	}
	sources := c.belief.sources
	return revision{func(at stage) { sources[at][robot] = source }}
}

// restoreBelief continues with a saved belief. If a session has none, it stays unknown.
func (c *Client) restoreBelief(saved *protocol.Belief) {
	if c.session == "" {
		return
	}
	if saved == nil {
		c.belief = nil
		return
	}
	for at, sources := range c.belief.sources {
		maps.Copy(sources, saved.Robots)
		for name, s := range c.sources {
			s.incarnation[at] = saved.Cursors[name].Incarnation
		}
		for _, s := range saved.States {
			if c.entries[s.ID] != nil {
				c.belief.statesOf(s.ID)[at][s.Robot] = s
			}
		}
	}
}

// beliefAt returns the belief at a stage, or nil if it is unknown. mu is held.
func (c *Client) beliefAt(at stage) *protocol.Belief {
	if c.belief == nil {
		return nil
	}
	b := &protocol.Belief{Cursors: map[string]protocol.Cursor{}, Robots: maps.Clone(c.belief.sources[at])}
	for name, s := range c.sources {
		cursor := protocol.Cursor{Incarnation: s.incarnation[at], Seq: s.given}
		if at == stageHandled {
			cursor.Seq = s.handled
		}
		b.Cursors[name] = cursor
	}
	for _, s := range c.confirmed() {
		if states := c.belief.states[s.ID]; states != nil {
			for _, robot := range sortedKeys(states[at]) {
				b.States = append(b.States, states[at][robot])
			}
		}
	}
	return b
}

// reportBelief returns the belief for a hello. One that is too large is dropped for the
// rest of the session, because the broker then stops sending incarnations. mu is held.
func (c *Client) reportBelief() *protocol.Belief {
	b := c.beliefAt(stageReceived)
	if b != nil && len(b.Robots) <= protocol.MaxBelievedRobots && len(b.States) <= protocol.MaxBelievedStates {
		if text, err := json.Marshal(b); err == nil && len(text) <= protocol.MaxHello/2 {
			return b
		}
	}
	c.belief = nil
	return nil
}

// outdateHello has a hello that is in flight repeated after its welcome. mu is held.
func (c *Client) outdateHello() {
	if c.next != nil {
		c.next.outdated = true
	}
}

// takeIncarnations moves cursors to new incarnations. The broker has checked only the
// numbers that hello reported, so any received since then need another hello. mu is held.
func (c *Client) takeIncarnations(conn *connection, incarnations map[string]uint64) error {
	for _, name := range sortedKeys(incarnations) {
		s, err := c.source(name)
		if err != nil {
			return err
		}
		if known := s.incarnation[stageReceived]; conn.overlapped && known != 0 && known != incarnations[name] {
			return errUntold
		}
		s.incarnation[stageReceived] = incarnations[name]
		c.outdateHello()
	}
	return nil
}

// hasUnreportedState reports whether a notification names a state that the hello's belief does
// not cover. The broker counts that state as delivered. If the notification is a duplicate, the
// previous broker has left the state out, so the client needs another hello.
func (l *leg) hasUnreportedState(n *protocol.Notify) bool {
	if l.cursors == nil || n.Seq <= l.cursors[n.Source].Seq {
		return false
	}
	return slices.ContainsFunc(n.Subscriptions, func(m protocol.Matched) bool { return m.State != nil })
}

// hasChanges reports whether the client believes states. Numbers that it skips after a hello
// may then hold states that the next broker counts as delivered. mu is held.
func (c *Client) hasChanges() bool {
	return slices.ContainsFunc(c.confirmed(), func(s Subscription) bool { return s.Trigger == protocol.TriggerChange })
}

package overlay

import (
	"fmt"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/internal/smallmap"
	"callboard/subscribe/protocol"
)

type (
	state      = reconcile.State[*api.Reading]
	stateTable = reconcile.Table[*api.Reading]
)

// beliefs is a session's part in reconciliation. Each hello replaces it, and nothing of
// it is stored.
type beliefs struct {
	belief  reconcile.Belief[*api.Reading]
	work    reconcile.Work
	feeds   smallmap.Map[api.BrokerID, *reconcile.Feed]
	watches []api.SourceBroker  // of believed robots, even if the session has no key there
	since   uint64              // where a feed starts that the hello does not name
	turns   map[string]api.Turn // by robot of a fleet: the latest that the client has readings of
	helloAt api.Instant         // when the hello arrived

	lateTurns map[string]api.Turn // by robot: the last turn found to be late, which saves a search for each of its readings

	corrections corrections
	replayEnds  smallmap.Map[string, uint64] // by source: the last number that an earlier connection may have delivered

	reports   bool // the client reports its belief
	versions  bool // it keeps roster versions
	skips     bool // its hello names numbers that were skipped
	unsettled bool // it does not report, and may believe other than its sequences say
	marked    bool // its mark in seen says so
	touched   bool // it is in edge.touched
	woken     bool // something has changed that reconciling may wait for
	review    bool // any robot may differ
	waits     bool // reconciling is unfinished
}

// A client that reports no belief carries one bit for its brokers, as a roster version
// under this name: whether it may lack a correction.
const (
	settledName = "~corrections"
	isSettled   = 1
	isUnsettled = 2
)

// checkBelief returns what is wrong with a belief; "" if nothing.
func (b *edge) checkBelief(m *protocol.Belief) string {
	if m == nil {
		return ""
	}
	if len(m.Robots) > protocol.MaxBelievedRobots || len(m.States) > protocol.MaxBelievedStates {
		return fmt.Sprintf("belief lists %d robots and %d states; expected up to %d and %d", len(m.Robots), len(m.States), protocol.MaxBelievedRobots, protocol.MaxBelievedStates)
	}
	longest, highest := 0, uint64(0)
	for robot, word := range m.Robots { // order does not matter
		longest = max(longest, len(robot), len(word))
	}
	for _, st := range m.States {
		longest = max(longest, len(st.Robot), len(st.Interface))
	}
	for _, c := range m.Cursors { // likewise
		highest = max(highest, c.Seq, c.Incarnation)
	}
	switch {
	case longest > api.MaxWord:
		return fmt.Sprintf("belief has a name of %d bytes; expected up to %d", longest, api.MaxWord)
	case highest > api.MaxCounter(b.now):
		return fmt.Sprintf("belief: %d in a cursor was not issued by a broker", highest)
	}
	return ""
}

// cursorOf returns a hello's position in a source.
func cursorOf(h *api.Hello, word string) (c protocol.Cursor) {
	if h.Belief != nil {
		c = h.Belief.Cursors[word]
	}
	c.Seq = max(c.Seq, h.Num[word])
	return c
}

// takeBelief starts a connection with what its hello reports. Stayed says that the
// client's previous connection was to this process.
func (b *edge) takeBelief(s *session, h *api.Hello, nums []resumed, stayed bool) {
	old := s.beliefs
	defer b.unwatch(old.watches)
	s.beliefs = beliefs{reports: h.Belief != nil && !s.anonymous, versions: h.Seen != nil && !s.anonymous, touched: old.touched, helloAt: b.now}
	if h.Session != "" {
		s.corrections = corrections{told: h.Num[protocol.Corrections], last: cursorOf(h, protocol.Corrections).Seq}
		if h.Belief == nil {
			b.assumeBelief(s, h, &old, stayed)
		}
		b.readBelief(s, h)
	}
	for id, f := range smallmap.All(&old.feeds) { // order does not matter
		if s.versions && f.Start != 0 { // in case no version has reached the client
			*s.feed(id) = reconcile.Feed{At: f.Start, Start: f.Start, Untold: h.Seen[string(id)] == 0}
		}
	}
	for _, name := range base.SortedKeys(h.Seen) {
		id := api.BrokerID(name)
		if b.rosters[id] != nil || b.network.Knows(id) || slices.ContainsFunc(nums, func(r resumed) bool { return r.source == id }) { // invented names would take memory
			f := s.feed(id)
			f.At, f.Hello, f.Skipped = h.Seen[name], h.Seen[name], readSkipped(h.Seen, id)
			s.skips = s.skips || f.Skipped != reconcile.Range{}
		}
	}
	reconcile.Keep(&s.belief, s.wants)
}

func (b *edge) unwatch(sources []api.SourceBroker) {
	for _, source := range sources {
		b.unuse(source.Broker)
	}
}

func (b *edge) readBelief(s *session, h *api.Hello) {
	if h.Away != nil {
		for _, name := range *h.Away {
			reconcile.SetAway(&s.belief, name, true, false)
		}
	}
	if h.Belief == nil {
		return
	}
	for _, robot := range base.SortedKeys(h.Belief.Robots) {
		source, stamp, err := api.ParseSourceWord(h.Belief.Robots[robot])
		if err != nil || !s.wants(robot) {
			continue
		}
		reconcile.SetSource(&s.belief, robot, source)
		if source != b.cfg.ID && s.watched(source) == 0 && len(s.watches) < maxSources {
			s.watches = append(s.watches, api.SourceBroker{Broker: source, Stamp: stamp})
			b.use(source)
		}
	}
	for _, st := range h.Belief.States {
		if s.subs[st.ID] != nil {
			r := &api.Reading{Robot: st.Robot, Interface: st.Interface, Index: st.Index, Time: st.Time}
			reconcile.Set(&s.belief, state{ID: st.ID, Robot: st.Robot, Value: st.State, Reading: r})
		}
	}
}

// assumeBelief stands in for the report of a client that makes none. In doubt it errs
// towards repeating.
func (b *edge) assumeBelief(s *session, h *api.Hello, old *beliefs, stayed bool) {
	_, corrected := h.Num[protocol.Corrections]
	if corrected { // each earlier connection may have delivered a window beyond num
		s.corrections.last += uint64(b.windowCount) * min(s.epoch.Attachment-s.birth.Attachment, 1<<16)
	}
	switch {
	case h.Away != nil:
	case stayed: // what was written counts as received
		s.belief = old.belief
		reconcile.ForgetStates(&s.belief)
	default:
		s.belief.OfRobots = reconcile.Assumed
	}
	if stayed {
		s.turns = old.turns
	}
	switch {
	case s.versions && b.cfg.Fleet && !stayed: // robots may have come from its previous edge
		s.since = uint64(max(b.now-2*outPeriods*api.Instant(b.cfg.Heartbeat), 1))
	case s.versions:
	case stayed:
		s.since = old.since
		for id, f := range smallmap.All(&old.feeds) { // order does not matter
			s.feed(id).At = f.At
		}
	default: // versions and revisions are both times
		s.since = s.birth.Revision
	}
	s.belief.OfStates = reconcile.Assumed
	s.belief.MayDrop = false
	s.marked = h.Seen[settledName] == isUnsettled
	if old.mayLackCorrection() || s.marked || corrected && h.Seen[settledName] == 0 {
		s.distrust(true)
	}
}

// mayLackCorrection reports whether a client that reports no belief may not have had a correction.
// One without roster versions shows that it has only by its acknowledgement.
func (s *beliefs) mayLackCorrection() bool {
	return s.unsettled || !s.reports && !s.versions && len(s.corrections.flight) > 0
}

// distrust has everything sent again that the client has not reported.
func (s *session) distrust(mayDrop bool) {
	reconcile.Distrust(&s.belief, mayDrop)
	s.unsettled = true
	if s.belief.OfRobots == reconcile.Assumed {
		s.belief.OfRobots = reconcile.Unknown
	}
}

// setUnsettled notes whether a client that reports no belief may lack a correction.
func (b *edge) setUnsettled(s *session, unsettled bool) {
	if s.reports || s.unsettled == unsettled && s.marked == unsettled {
		return
	}
	s.unsettled, s.waits = unsettled, s.waits || unsettled
	if s.versions && s.changes > 0 {
		s.marked = unsettled
		mark := uint64(isSettled)
		if unsettled {
			mark = isUnsettled
		}
		b.send(s.conn.id, &protocol.Seen{Op: protocol.OpSeen, Seen: protocol.Versions{settledName: mark}})
	}
}

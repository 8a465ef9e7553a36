package hosting

import (
	"bytes"
	"context"
	"slices"
	"time"

	"callboard/bridge/node/hostapi"
	"callboard/bridge/node/poll"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/published"
)

// refreshEach is how often the stored arrival time of a repeated event is updated.
const refreshEach = time.Minute

// maxQueriedReceipts bounds the ids in an eventQuery.
const maxQueriedReceipts = 64

// replaceEvents makes readings the latest of their devices, and adds the writes for that to a change.
func (s *Service) replaceEvents(h *host, p *parcel, readings []*published.Reading, change *hostapi.Change) {
	for _, x := range readings {
		next := &event{Session: p.Session, Edge: p.Edge, Stream: p.Stream, ArrivedAt: s.config.Clock.Micro() - x.Delay.Microseconds(), Reading: x}
		next.storedAt = next.ArrivedAt
		old := h.events[x.Device()]
		h.events[x.Device()] = next
		if old == nil || old.Stream != p.Stream {
			p.changesPublisher = true
			s.takeReplicated(h.robot, x.Device())
		}
		if old == nil || !old.isStored {
			continue // mirror stores it, if the robot finds that it lasts
		}
		if x.ID != 0 && next.repeats(old) && next.ArrivedAt-old.storedAt < refreshEach.Microseconds() {
			next.isStored = true
			next.storedAt = old.storedAt
			next.isUnstoredRepeat = true
			continue
		}
		if x.ID == 0 {
			change.Put(api.SpaceEvents, old.key(h.robot), "")
		} else {
			putEvent(change, h.robot, next)
		}
	}
}

// storeLastRepeat stores the last of a run of equal readings, because its program vouches only for that id.
func (s *Service) storeLastRepeat(h *host, e *event) {
	isQuiet := s.config.Clock.Micro()-e.ArrivedAt > 2*published.MaxLag.Microseconds()
	if isQuiet && e.isUnstoredRepeat && e.isStored {
		e.isUnstoredRepeat = false
		e.storedAt = e.ArrivedAt
		s.storeEvent(h.robot, e)
	}
}

func (e *event) repeats(old *event) bool {
	isSameSource := e.Session == old.Session && e.Edge == old.Edge
	return isSameSource && bytes.Equal(e.Reading.Body, old.Reading.Body) && slices.Equal(e.Reading.Bearings, old.Reading.Bearings)
}

// eventCheck is the search for a reading that was missed after an event.
type eventCheck struct {
	query      eventQuery
	arrivedAt  time.Time
	wasDoubted bool
	isMissed   bool
	isSettled  bool // its program vouches for it, or all brokers have answered
}

func (s *Service) newEventCheck(h *host, e *event) *eventCheck {
	robot := h.robot
	query := eventQuery{Session: e.Session, Device: publisherKey(robot, e.Reading.Addr().String(), e.Session), Edge: e.Edge}
	query.Robot = robot
	query.Address = e.Reading.Device()
	query.Reading = e.id()
	if e.mayBeFromBackup {
		query.DeviceCount = len(h.publishers[e.Session].devices)
		s.mu.Lock()
		query.Receipts = s.ledger.Latest(e.Stream, maxQueriedReceipts)
		s.mu.Unlock()
	}
	age := time.Duration(s.config.Clock.Micro()-e.ArrivedAt) * time.Microsecond
	return &eventCheck{query: query, arrivedAt: time.Now().Add(-age), wasDoubted: e.isDoubted}
}

func (c *eventCheck) currentQuery() eventQuery {
	query := c.query
	query.Age = time.Since(c.arrivedAt)
	return query
}

// settleDoubts asks all brokers about the events whose publishers may have visited them.
func (s *Service) settleDoubts(ctx context.Context, all sightings) {
	var q Question
	var doubted []*eventCheck
	for session, one := range all {
		for _, check := range one.checks {
			if one.marks[vouchedMark+check.query.Device] {
				continue
			}
			if one.attached && check.wasDoubted {
				doubted = append(doubted, check)
				q.Sessions = append(q.Sessions, session)
				q.Events = append(q.Events, check.currentQuery())
			}
		}
	}
	if doubted == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, published.MaxLag)
	defer cancel()
	_, isWhole := s.network.Unreachable(ctx)
	brokers := s.network.Reachable(ctx)
	isWhole = isWhole && ctx.Err() == nil
	answers := poll.Ask[map[string]bool](ctx, brokers, func(api.BrokerID) *Question { return &q }, s.network.Ask)
	for _, check := range doubted {
		edge := check.query.Edge
		hasEdge := edge == s.config.ID || slices.Contains(brokers, edge)
		check.isSettled = isWhole && hasEdge && len(answers) == len(brokers)
		for _, answer := range answers {
			check.isMissed = check.isMissed || answer[check.query.Device]
		}
	}
}

// applyEventChecks takes the results of the checks that began at a time.
func (s *Service) applyEventChecks(h *host, all sightings, at time.Time) {
	for _, last := range h.events {
		found := all[last.Session]
		if found == nil || found.checks[last] == nil {
			continue
		}
		s.storeLastRepeat(h, last)
		check := found.checks[last]
		if found.marks[vouchedMark+check.query.Device] { // any miss is older
			check.isSettled = true
			check.isMissed = false
			last.isDisowned = false
		} else if last.mayBeFromBackup && found.marks[disownedMark+check.query.Device] {
			last.isDisowned = true
		}
		check.isMissed = check.isMissed || last.isDisowned
		// The doubt lasts with a miss, so that the broker which has it is asked again.
		if check.isSettled && !check.isMissed && !last.doubtedAt.After(at) {
			last.isDoubted = false
			last.mayBeFromBackup = false
		}
		switch {
		case check.isMissed && last.missedSince.IsZero():
			last.missedSince = time.Now()
		case check.isMissed && time.Since(last.missedSince) > retryTime: // no resend will clear it
			s.dropEvents(h, func(e *event) bool { return e == last })
		case !check.isMissed && found.attached && !last.isDoubted && last.missedSince.Before(at):
			last.missedSince = time.Time{}
		}
	}
}

// doubtEvents follows a time in which a session may have been at any broker.
func (s *Service) doubtEvents(h *host, session string) {
	// The reading after an unconfirmed one may have been lost without a trace.
	s.dropEvents(h, func(e *event) bool { return e.Session == session && e.Reading.ID == 0 })
	for _, last := range h.events {
		if last.Session == session {
			last.isDoubted = true
			last.doubtedAt = time.Now()
		}
	}
}

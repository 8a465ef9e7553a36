package hosting

import (
	"context"
	"maps"
	"slices"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/node/poll"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/published"
	"callboard/internal/deadline"
	"callboard/internal/sorting"
	"callboard/internal/wake"
	"callboard/player"
)

// This file alone decides whether a publisher is alive.

const (
	checkPause = 10 * time.Millisecond  // at least, between two checks of the publishers
	probeEach  = 250 * time.Millisecond // between the checks of those with a watched device
)

// publisher is a session that has published for a robot.
type publisher struct {
	edge        api.BrokerID // where it was last found; "" after a restart
	attachedAt  time.Time    // when it was; zero after a restart
	graceEnd    time.Time    // after a restart
	timelySince time.Time    // zero unless it answers pings in time
	checkedAt   time.Time    // when the latest search for it began
	date        expiry.Date  // of its latest parcel, if that came from edge
	isLate      bool
	devices     []string
}

func (p *publisher) noteAttached(edge api.BrokerID, isLate bool) {
	p.edge = edge
	p.attachedAt = time.Now()
	p.graceEnd = time.Time{}
	p.isLate = isLate
}

// absence is negative during the grace, and if it has published since.
func (p *publisher) absence(at time.Time) time.Duration {
	return min(at.Sub(p.attachedAt), at.Sub(p.graceEnd))
}

func (p *publisher) liveness(heartbeat time.Duration, isWatched bool) published.Liveness {
	at := p.checkedAt
	switch {
	case p.absence(at) >= 2*heartbeat: // the last check may be one heartbeat old
		return published.Detached
	case isWatched && p.attachedAt.Before(at) && time.Since(p.attachedAt) >= published.MaxLag:
		return published.Detached
	case isWatched && p.isLate:
		return published.Unresponsive
	}
	return published.Alive
}

// Run accepts readings once start is closed, and watches their publishers until ctx ends.
func (s *Service) Run(ctx context.Context, start <-chan struct{}) {
	defer close(s.ended)
	select {
	case <-start:
	case <-ctx.Done():
	}
	if s.robots.AwaitActive(ctx) != nil {
		return
	}
	s.ctx = ctx
	close(s.ready)
	defer s.workers.Wait()
	s.workers.Go(func() { s.runReplicas(ctx) })
	s.workers.Go(func() { s.runHandovers(ctx) })
	heartbeats := time.NewTicker(s.config.Heartbeat)
	defer heartbeats.Stop()
	var probe <-chan time.Time
	for {
		checksAll := true
		select {
		case <-probe:
			checksAll = false
		case <-heartbeats.C:
		case <-s.check:
			deadline.Pause(ctx, checkPause)
		case <-ctx.Done():
		}
		s.mu.Lock()
		stopped := ctx.Err() != nil // under the lock, so that no worker starts afterwards
		s.deleteReceipts(s.ledger.Expire(uint64(max(0, s.config.Clock.Micro()-s.config.SessionTime.Microseconds()))))
		robots := sorting.Keys(s.watched)
		if len(robots) > 0 {
			probe = time.After(probeEach)
		}
		if checksAll {
			robots = sorting.Keys(s.hosts)
		}
		s.mu.Unlock()
		if stopped {
			return
		}
		if checksAll {
			s.dropEndedSenders(ctx)
		}
		if len(robots) > 0 {
			s.checkPublishers(ctx, robots)
		}
	}
}

func (s *Service) checkSoon() {
	wake.Signal(s.check)
}

// sighting is what is known of a publisher's session.
type sighting struct {
	isWatched bool
	edge      api.BrokerID
	attached  bool
	exists    bool            // some broker has it
	answered  bool            // its edge answered, or is unknown
	marks     map[string]bool // the answer of the broker to which it is attached
	checks    map[*event]*eventCheck
}

// sightings holds them by session.
type sightings map[string]*sighting

// question returns nil unless a chosen session has yet to be found.
func (all sightings) question(isChosen func(*sighting) bool) *Question {
	var q Question
	for session, one := range all {
		if one.attached || !isChosen(one) {
			continue
		}
		q.Sessions = append(q.Sessions, session)
		for _, check := range one.checks {
			q.Events = append(q.Events, check.currentQuery())
		}
		if one.isWatched {
			q.Probes = append(q.Probes, session)
		}
	}
	if q.Sessions == nil {
		return nil
	}
	return &q
}

func (all sightings) note(from api.BrokerID, answer map[string]bool) {
	for session, one := range all {
		attached, exists := answer[session]
		one.exists = one.exists || exists
		one.answered = one.answered || one.edge == from || one.edge == ""
		for _, check := range one.checks {
			check.isMissed = check.isMissed || answer[check.query.Device]
		}
		if attached {
			one.edge = from
			one.attached = true
			one.marks = answer
		}
	}
}

func (s *Service) locateHere(ctx context.Context, all sightings) error {
	q := all.question(func(*sighting) bool { return true })
	if q == nil {
		return nil
	}
	own, err := s.findSessions(ctx, q, true)
	if err != nil {
		return err
	}
	all.note(s.config.ID, own)
	return nil
}

// locateElsewhere looks for the remaining sessions at their edges, and then at all other brokers.
func (s *Service) locateElsewhere(ctx context.Context, all sightings) {
	patience := poll.Timeout
	for _, one := range all {
		if one.isWatched {
			patience = published.MaxLag
		}
	}
	for _, atEdge := range []bool{true, false} {
		within, cancel := context.WithTimeout(ctx, patience)
		answers := pollAll[map[string]bool](within, s.network, func(id api.BrokerID) *Question {
			return all.question(func(one *sighting) bool { return (one.edge == id) == atEdge })
		})
		cancel()
		for from, answer := range answers {
			all.note(from, answer)
		}
	}
}

// listSought returns the sessions of robots, and by robot the positions that no limit is known to read.
func (s *Service) listSought(robots []string) (sightings, map[string]published.Device) {
	all := sightings{}
	positions := map[string]published.Device{}
	for _, robot := range robots {
		h := s.lockHost(robot)
		for session, one := range h.publishers {
			if all[session] == nil {
				all[session] = &sighting{edge: one.edge, checks: map[*event]*eventCheck{}}
			}
			all[session].isWatched = all[session].isWatched || slices.ContainsFunc(one.devices, h.watches)
		}
		for _, d := range h.statuses {
			if last := h.events[d.Device]; last != nil && (last.isLasting || d.IsWatched && d.IsEvent) {
				all[last.Session].checks[last] = s.newEventCheck(h, last)
			}
			isPosition := d.Interface == player.InterfacePosition2D || d.Interface == player.InterfacePosition3D
			if isPosition && !d.IsWatched && s.robots.IsPublished(robot) {
				positions[robot] = d.Device
			}
		}
		s.unlockHost(h)
	}
	return all, positions
}

// checkLocalUntil keeps checking this broker's watched publishers, which a stalled peer must not delay.
func (s *Service) checkLocalUntil(ctx context.Context, done <-chan struct{}) {
	for {
		select {
		case <-done:
			return
		case <-time.After(probeEach):
		}
		start := time.Now()
		s.mu.Lock()
		robots := sorting.Keys(s.watched)
		s.mu.Unlock()
		all, _ := s.listSought(robots)
		if s.locateHere(ctx, all) != nil {
			continue
		}
		maps.DeleteFunc(all, func(_ string, one *sighting) bool { return one.edge != s.config.ID })
		for _, one := range all {
			one.exists = true // it may have roamed
		}
		for _, robot := range robots {
			h := s.lockHost(robot)
			s.applySightings(h, all, start)
			s.unlockHost(h)
		}
	}
}

// checkPublishers passes the liveness of their publishers to robots, and forgets ended sessions.
func (s *Service) checkPublishers(ctx context.Context, robots []string) {
	start := time.Now()
	all, positions := s.listSought(robots)
	if s.locateHere(ctx, all) != nil {
		return
	}
	polled := make(chan struct{})
	go func() {
		defer close(polled)
		s.watchCompared(ctx, positions)
		s.locateElsewhere(ctx, all)
		s.settleDoubts(ctx, all)
	}()
	s.checkLocalUntil(ctx, polled)
	if ctx.Err() != nil {
		return
	}
	for _, robot := range robots {
		h := s.lockHost(robot)
		s.applySightings(h, all, start)
		s.mirror(h)
		s.yieldName(h)
		s.restoreEvents(h, all)
		s.unlockHost(h)
	}
}

// watchCompared watches the positions that the limits of other brokers read.
func (s *Service) watchCompared(ctx context.Context, positions map[string]published.Device) {
	if len(positions) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, published.MaxLag)
	defer cancel()
	q := &Question{Poses: slices.Collect(maps.Keys(positions))}
	for _, compared := range pollAll[[]string](ctx, s.network, func(api.BrokerID) *Question { return q }) {
		for _, robot := range compared {
			if device, wasAsked := positions[robot]; wasAsked {
				s.robots.Publishers().Watch(robot, device, false)
			}
		}
	}
}

func (s *Service) applySighting(h *host, session string, found *sighting, at time.Time) {
	one := h.publishers[session]
	isSuperseded := one.checkedAt.After(at)
	switch absence := one.absence(at); {
	case !found.attached && one.attachedAt.After(at): // it has published since
	case found.attached && isSuperseded && found.edge == s.config.ID:
		return
	case found.attached:
		if one.edge != found.edge && one.edge != "" {
			s.doubtEvents(h, session)
			one.date = expiry.Date{}
		}
		one.noteAttached(found.edge, found.marks[lateMark+session])
		s.refreshClock(one)
	case !found.exists && absence >= 0 && (found.answered || absence > s.config.SessionTime):
		s.dropPublisher(h, session)
		return
	default:
		s.doubtEvents(h, session)
	}
	if !isSuperseded {
		one.checkedAt = at
	}
	if !found.marks[timelyMark+session] {
		one.timelySince = time.Time{}
	} else if one.timelySince.IsZero() {
		one.timelySince = at
	}
}

func (s *Service) applySightings(h *host, all sightings, at time.Time) {
	for session := range h.publishers {
		if found := all[session]; found != nil {
			s.applySighting(h, session, found, at)
		}
	}
	s.applyEventChecks(h, all, at)
	devices := map[string]published.Liveness{}
	for _, one := range h.publishers {
		for _, device := range one.devices {
			devices[device] = max(devices[device], one.liveness(s.config.Heartbeat, h.watches(device)))
		}
	}
	for _, d := range h.statuses {
		if d.IsWatched && d.IsEvent && devices[d.String()] == published.Alive && !s.isUpheld(h, h.events[d.Device]) {
			devices[d.String()] = published.Unresponsive
		}
	}
	s.robots.Publishers().SetLiveness(h.robot, devices)
}

// isUpheld reports whether an event's own session is alive, and no later reading is known.
func (s *Service) isUpheld(h *host, e *event) bool {
	return e != nil && e.missedSince.IsZero() && h.publishers[e.Session].liveness(s.config.Heartbeat, true) == published.Alive
}

// restoreEvents gives devices their last readings back, once their publishers have had the time
// to resend newer ones.
func (s *Service) restoreEvents(h *host, all sightings) {
	for _, d := range h.statuses {
		last := h.events[d.Device]
		if last == nil || !last.isLasting || !d.LacksReading {
			continue
		}
		timelySince := h.publishers[last.Session].timelySince
		if timelySince.IsZero() || time.Since(timelySince) < probeEach {
			continue
		}
		found := all[last.Session]
		wasChecked := found != nil && found.checks[last] != nil
		if !wasChecked || last.isDoubted || !s.isUpheld(h, last) {
			continue
		}
		if err := s.robots.Publishers().Restore(h.robot, last.Reading, s.config.Clock.Time(last.ArrivedAt)); err != nil {
			s.config.Logger.Error("cannot restore a published reading", "robot", h.robot, "device", d.String(), "error", err)
			s.dropEvents(h, func(e *event) bool { return e == last })
		}
	}
}

// yieldName removes a published robot whose name another broker holds or keeps claiming.
// A published rival gives up at once, so one that persists has a Player server.
func (s *Service) yieldName(h *host) {
	switch name := s.network.Contest(h.robot); {
	case name == nil || !s.robots.IsPublished(h.robot):
		h.contested = time.Time{}
	case name.Refused || !h.contested.IsZero() && time.Since(h.contested) > 2*s.config.Heartbeat:
		s.yield(h)
	case h.contested.IsZero():
		h.contested = time.Now()
	}
}

package push

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/leases"
	"callboard/bridge/drive/sender"
	"callboard/internal/wake"
	"callboard/subscribe/protocol"
)

// minRenewalInterval bounds the renewals of a program that begins many waits.
const minRenewalInterval = 50 * time.Millisecond

// leaseBroker is a broker whose robots need a lease to be renewed. That of a run is none.
type leaseBroker interface {
	RenewLease(ctx context.Context, renewal leases.Renewal, robots []string, report func([]leases.Velocity))
}

// lease is a session's part in the lease of its program; see bridge/drive/leases/DESIGN.md.
type lease struct {
	program string // set by hello
	isNamed bool   // by the client, which renews it itself, also on other connections

	isKept  atomic.Bool   // keepLease runs
	hurried chan struct{} // holds one: the next renewal has news

	mu        sync.Mutex
	presentAt time.Time // the latest sign of the program
	hasEnded  bool
	hasDriven bool // this connection has had a renewal or a leased velocity
	driven    driven
}

// beginLease takes a hello. That is no sign of the program, because its client may give up this
// connection before the welcome, and stay on its earlier one.
func (s *session) beginLease(m protocol.Hello) {
	l := &s.lease
	l.program = s.tickets.id
	l.hurried = make(chan struct{}, 1)
	if m.Lease == "" || !s.grant.Command {
		return
	}
	l.isNamed = true
	l.program = m.Lease + " " + s.grant.Token // so that no other token can renew it
	var robots []string
	for _, entry := range m.Driving[:min(len(m.Driving), maxSought)] { // a search finds any further robots
		switch robot, reason, isInterrupted := strings.Cut(entry, " "); {
		case !s.grant.Allows(robot):
		case isInterrupted:
			s.openWaits().Interrupt(protocol.Interrupted{Robot: robot, Reason: reason})
		default:
			robots = append(robots, robot)
		}
	}
	s.updateLease(time.Time{}, func(d *driven) { d.resume(time.Now(), robots) })
}

// needsLease reports whether a command is a velocity that lasts only while its program is present.
func needsLease(from sender.Sender, m protocol.Command) bool {
	return m.Name == "velocity" && !m.Detach && !from.Tied && !expiry.MotionOf(from, m).Halts()
}

// noteCommand takes a command that has just been read.
func (s *session) noteCommand(from sender.Sender, m protocol.Command, issued time.Time) {
	presentAt := issued
	if !s.lease.isNamed {
		presentAt = time.Now()
	}
	if !needsLease(from, m) {
		s.lease.notePresence(presentAt)
		return
	}
	lifetime, _ := m.Lifetime()
	s.updateLease(presentAt, func(d *driven) {
		s.lease.hasDriven = true
		d.seek(m.Robot, time.Now().Add(lifetime+searchTime))
	})
}

// noteAnswer takes the outcome of a command. A short list of robots precedes its reply, so that a
// client which loses the connection next still learns of an interruption.
func (s *session) noteAnswer(from sender.Sender, m protocol.Command, result any, err error) {
	const shortList = 16 // longer ones wait for the next renewal, or a large fleet would get one for each robot
	defer s.noteMotion(m, result, err)
	if !needsLease(from, m) {
		return
	}
	s.updateLease(time.Time{}, func(d *driven) {
		d.noteAnswer(time.Now(), m, result, err)
		if len(d.running) <= shortList {
			s.sendDriving()
		}
	})
}

// noteActivity takes any message or pong. It is a sign of the program unless the client has named its
// lease, because a browser answers pings for a page that hangs.
func (l *lease) noteActivity() {
	if l.isKept.Load() && !l.isNamed {
		l.notePresence(time.Now())
	}
}

func (l *lease) notePresence(at time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if at.After(l.presentAt) {
		l.presentAt = at
	}
}

// Renew implements clientapi.Conn.
func (s *session) Renew(m protocol.Renew) error {
	if err := s.may(protocol.OpRenew, nil); err != nil {
		return err
	}
	s.updateLease(s.tickets.issueTime(m.Issued), func(d *driven) {
		if s.lease.isNamed && !s.lease.hasDriven { // so the program has driven on another connection
			d.searchEverywhere(time.Now())
		}
		s.lease.hasDriven = true
	})
	if m.End {
		s.endLease()
	}
	return nil
}

// updateLease notes a sign of the program and a change of its robots, and starts the renewals.
func (s *session) updateLease(presentAt time.Time, change func(*driven)) {
	broker, needsRenewals := s.server.config.Broker.(leaseBroker)
	if !needsRenewals {
		return
	}
	l := &s.lease
	l.notePresence(presentAt)
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.driven)
	isNeeded := !l.driven.isEmpty() && !l.presentAt.IsZero() && !l.hasEnded && s.ctx.Err() == nil
	if isNeeded && !l.isKept.Swap(true) {
		s.server.running.Go(func() { s.keepLease(broker) })
	}
}

// keepLease runs until the program drives no robot, or the session ends.
func (s *session) keepLease(broker leaseBroker) {
	ticker := time.NewTicker(leases.Interval)
	defer ticker.Stop()
	for s.renewLease(broker) {
		if !s.lease.isNamed && !s.neverReads() {
			s.outbox.ping()
		}
		renewedAt := time.Now()
		select {
		case <-ticker.C:
		case <-s.lease.hurried:
			time.Sleep(minRenewalInterval - time.Since(renewedAt))
			ticker.Reset(leases.Interval)
		case <-s.ctx.Done():
			return
		}
	}
}

// hurry brings the next renewal forward, because a command timeout may be shorter than their interval.
func (l *lease) hurry() { wake.Signal(l.hurried) }

func (l *lease) isDriving(robot string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, isRunning := l.driven.running[robot]
	return isRunning
}

// renewLease starts one renewal, and reports whether more are needed.
func (s *session) renewLease(broker leaseBroker) bool {
	l := &s.lease
	l.mu.Lock()
	defer l.mu.Unlock()
	askedAt := time.Now()
	robots := l.driven.destinations(askedAt)
	if len(robots) == 0 || l.hasEnded {
		l.isKept.Store(false)
		return false
	}
	renewal := s.renewal()
	s.server.running.Go(func() {
		broker.RenewLease(s.ctx, renewal, robots, func(all []leases.Velocity) {
			s.updateLease(time.Time{}, func(d *driven) { s.sendNews(d.takeReport(askedAt, all)) })
		})
		s.updateLease(time.Time{}, func(d *driven) { s.sendNews(d.dropUnconfirmed(askedAt)) })
	})
	return true
}

// renewal requires lease.mu.
func (s *session) renewal() leases.Renewal {
	renewal := leases.Renewal{Program: s.lease.program, Connection: s.tickets.id, At: s.lease.presentAt, IsLast: s.lease.hasEnded}
	if set := s.waits.Load(); set != nil {
		renewal.Waits = set.Waits()
	}
	return renewal
}

// sendNews passes the answers to a renewal on to the client. It requires lease.mu.
func (s *session) sendNews(all []protocol.Interrupted) {
	if s.lease.hasEnded || s.ctx.Err() != nil {
		return
	}
	for _, interrupted := range all {
		s.outbox.Send(&interrupted)
		s.openWaits().Interrupt(interrupted)
	}
	s.sendDriving()
}

// sendDriving lists the program's robots, if those have changed, and the interruptions that its next
// wait must raise. It requires lease.mu.
func (s *session) sendDriving() {
	robots, hasChanged := s.lease.driven.takeChange()
	if !hasChanged || !s.lease.isNamed {
		return
	}
	if set := s.waits.Load(); set != nil {
		for _, i := range set.Unraised() {
			robots = append(robots, i.Robot+" "+i.Reason)
		}
	}
	s.outbox.Send(&protocol.Driving{Robots: robots})
}

// repeatDriving follows the end of an interruption.
func (s *session) repeatDriving() {
	s.updateLease(time.Time{}, func(d *driven) {
		d.hasChanged = true
		s.sendDriving()
	})
}

// outlastsConnection reports whether the program of an ended connection may renew its lease on another.
func (s *session) outlastsConnection() bool {
	reason := s.outbox.ended().reason
	hasLeft := reason == "lost" || reason == byClient && !s.hasGivenUp && !s.isMoving
	return s.lease.isNamed && !hasLeft
}

// endLease stops the program's velocities at once. If a broker misses that, the lease runs out there.
func (s *session) endLease() {
	l := &s.lease
	l.mu.Lock()
	defer l.mu.Unlock()
	robots := l.driven.destinations(time.Now())
	l.driven = driven{}
	l.hasEnded = true
	if len(robots) == 0 || l.presentAt.IsZero() {
		return
	}
	broker := s.server.config.Broker.(leaseBroker) // no other has robots in driven
	renewal := s.renewal()
	s.server.running.Go(func() { broker.RenewLease(s.server.sessionContext, renewal, robots, func([]leases.Velocity) {}) })
}

package robots

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/robots/backlog"
	"callboard/internal/concurrent"
)

// backlogWatch follows the readings that wait in a session's socket.
type backlogWatch struct {
	conn    concurrent.Pointer[net.Conn] // the latest
	askedAt atomic.Int64                 // a time.Duration of fairness.now, of the unanswered request for the server's clock; 0: none

	postedAt atomic.Int64 // like askedAt, of the latest match that the sink has taken
	isBehind atomic.Bool  // as streak says

	// These belong to Robots.watchBacklogs.
	sampled *net.Conn // to which socket applies
	socket  backlog.Socket
	read    uint64 // bytes, at the last sample
	streak  backlog.Streak
}

// backlogMeter is the backlog.Meter of all sessions.
type backlogMeter struct {
	mu    sync.Mutex
	meter backlog.Meter
}

// dial connects to the session's server, and keeps the connection for its backlog.
func (s *session) dial(ctx context.Context, address string) (conn net.Conn, err error) {
	if s.server.Dial != nil {
		conn, err = s.server.Dial(ctx, address)
	} else {
		conn, err = new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	if err == nil && address == s.server.Address { // not a port that it borrows from
		s.backlog.askedAt.Store(0)
		s.backlog.conn.Store(&conn)
	}
	return conn, err
}

// sampleBacklog returns how long the session's readings have waited. stall is the time for which the whole process has just stalled.
func (s *session) sampleBacklog(now, stall time.Duration) time.Duration {
	b := &s.backlog
	conn := b.conn.Load()
	if conn == nil {
		return 0
	}
	read := s.client.Counters().Bytes
	unread := unreadBytes(*conn)
	if conn != b.sampled {
		b.sampled = conn
		b.socket = backlog.Socket{}
	}
	if s.waits.Load() { // a replay that waits for its clients has a backlog by design
		b.socket = backlog.Socket{}
		return 0
	}
	wait := b.socket.Sample(now, read, unread)
	if askedAt := b.askedAt.Load(); askedAt != 0 {
		wait = max(wait, b.socket.WaitOfRequest(now, time.Duration(askedAt)))
	}
	if unread > 0 || read != b.read {
		wait = max(wait, stall)
	}
	b.read = read
	return wait
}

// notePost notes that the sink takes a match of the newest message. It requires the testing lock.
func (s *session) notePost() {
	s.backlog.postedAt.Store(int64(s.decoded.Sub(s.owner.fairness.began)))
}

// reviewBacklog decides whether the session's readings wait for the broker, in its socket or in the sink.
func (s *session) reviewBacklog(now, wait, sinkDelay time.Duration) {
	b := &s.backlog
	hasMatchInSink := time.Duration(b.postedAt.Load()) >= now-sinkDelay
	if hasMatchInSink && !s.waits.Load() {
		wait = max(wait, sinkDelay)
	}
	b.isBehind.Store(b.streak.Take(wait))
}

// watchBacklogs logs when the broker falls behind and catches up, until ctx ends. It takes no lock
// that a session holds, because it must run when the sessions do not.
func (r *Robots) watchBacklogs(ctx context.Context) {
	ticker := time.NewTicker(backlog.Period) // it starts with those of keepTime, so they usually wake the process together
	defer ticker.Stop()
	for {
		var stall time.Duration
		select {
		case due := <-ticker.C:
			stall = time.Since(due)
		case <-ctx.Done():
			return
		}
		now := r.fairness.now()
		var sinkDelay time.Duration
		if r.config.SinkDelay != nil {
			sinkDelay = r.config.SinkDelay()
		}
		longest := sinkDelay
		place := slog.String("queue", "event loop")
		for _, s := range r.now().sessions {
			wait := s.sampleBacklog(now, stall)
			s.turn.isLate.Store(wait >= backlog.Period)
			s.reviewBacklog(now, wait, sinkDelay)
			if wait > longest {
				longest = wait
				place = slog.String("player", s.server.Address)
			}
		}
		r.reportBacklog(now, longest, place)
	}
}

// Backlogged returns the sorted names of the robots whose readings wait for this broker. It takes no lock.
func (r *Robots) Backlogged() (names []string) {
	all := r.now()
	for _, name := range all.names {
		if all.byName[name].session.backlog.isBehind.Load() {
			names = append(names, name)
		}
	}
	return names
}

func (r *Robots) reportBacklog(now, wait time.Duration, place slog.Attr) {
	r.backlogs.mu.Lock()
	change := r.backlogs.meter.Take(now, wait)
	status := r.backlogs.meter.Status(now)
	r.backlogs.mu.Unlock()
	switch change {
	case backlog.FellBehind:
		r.log.Warn("the broker is behind, so matches are late; give it more CPU time or fewer robots", "seconds", status.Seconds, place)
	case backlog.CaughtUp:
		if status != nil {
			r.log.Info("the broker has caught up", "worst_seconds", status.Worst)
		}
	}
}

func init() { backlog.StatusOf = backlogStatus }

func backlogStatus(robots any) *backlog.Status {
	r, isMetered := robots.(*Robots)
	if !isMetered {
		return nil
	}
	r.backlogs.mu.Lock()
	defer r.backlogs.mu.Unlock()
	return r.backlogs.meter.Status(r.fairness.now())
}

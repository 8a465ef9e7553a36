package push

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/sender"
	"callboard/internal/clock"
	"callboard/internal/concurrent"
	"callboard/subscribe/protocol"
)

// tickets records the sender, time and order of a connection's commands.
type tickets struct {
	id      string      // of the connection, unique in the network
	clock   clock.Clock // in which the client states issue times
	reports atomic.Bool // the client asked for the clock
	session concurrent.Pointer[expiry.Position]
	last    atomic.Uint64

	resumedAt time.Time // of the hello, if that has resumed a session
}

// predatesResume reports whether a command was issued before this connection resumed its session.
func (t *tickets) predatesResume(ticket expiry.Ticket) bool {
	return ticket.Issued.Before(t.resumedAt)
}

// welcomed orders later commands after those of the session's earlier connections.
func (t *tickets) welcomed(w *protocol.Welcome) {
	if w.Client != "" {
		t.session.Store(&expiry.Position{Stream: w.Session + " " + w.Client, Attachment: w.Attachment})
	}
}

// next returns the ticket of a command that has just been read.
func (t *tickets) next(m protocol.Command) expiry.Ticket {
	p := expiry.Position{Stream: t.id}
	if session := t.session.Load(); session != nil {
		p = *session
	}
	p.Connection, p.Number = t.id, t.last.Add(1)
	return expiry.Ticket{Issued: t.issueTime(m.Issued), Position: p}
}

// issueTime returns when a message that has just been read was issued, given its field issued.
func (t *tickets) issueTime(seconds float64) time.Time {
	now := time.Now()
	if micro := seconds * 1e6; micro != 0 && micro < float64(t.clock.MicroAt(now)) {
		return t.clock.Time(int64(max(micro, 0)))
	}
	return now
}

// withClock adds the clock to a welcome or heartbeat, if the client asked for it.
func (t *tickets) withClock(message any) any {
	if !t.reports.Load() {
		return message
	}
	switch m := message.(type) {
	case *protocol.Welcome:
		own := *m
		own.Clock = float64(t.clock.Micro()) / 1e6
		own.Streams = true
		return &own
	case *protocol.Heartbeat:
		own := *m
		own.Clock = float64(t.clock.Micro()) / 1e6
		return &own
	}
	return message
}

// sender returns the sender of a command, keeping what the dialect put into ctx.
func (s *session) sender(ctx context.Context) sender.Sender {
	from := sender.From(ctx)
	from.ID, from.Name = cmp.Or(from.ID, s.tickets.id), cmp.Or(s.client, from.Name, s.remoteAddr)
	from.Program = s.lease.program
	if shown := s.credential.Load(); shown != nil {
		from.Token = shown.grant.Token
	}
	return from
}

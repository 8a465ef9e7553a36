package rosgraph

import (
	"context"
	"time"
)

// pinged is a clientapi.Conn that knows from pings how old its client's messages can be.
type pinged interface {
	SentAfter() time.Time
	CheckAge(what string, sentAfter time.Time) error
	CheckAlive(robot string) error
}

type sentAfterKey struct{}

// SentAfter returns a time before which the client had not sent the message being received.
func (m *Member) SentAfter() time.Time {
	if conn, ok := m.Conn.(pinged); ok {
		return conn.SentAfter()
	}
	return time.Now()
}

// WithSentAfter returns the context for a message that arrived in parts. t is the result of
// SentAfter for the first part.
func WithSentAfter(ctx context.Context, t time.Time) context.Context {
	return context.WithValue(ctx, sentAfterKey{}, t)
}

// checkAge refuses the message being received if it may have waited in a stalled
// connection. Stops and cancels are never checked.
func (m *Member) checkAge(ctx context.Context, what string) error {
	conn, ok := m.Conn.(pinged)
	if !ok || !m.Conn.Grant().Command { // other clients are pinged rarely, and refused for their token
		return nil
	}
	sent, inParts := ctx.Value(sentAfterKey{}).(time.Time)
	if !inParts {
		sent = conn.SentAfter()
	}
	return conn.CheckAge(what, sent)
}

// checkAlive returns an error if the client is too silent to keep a goal running.
func (m *Member) checkAlive(r *Robot) error {
	if conn, ok := m.Conn.(pinged); ok {
		return conn.CheckAlive(r.Name)
	}
	return nil
}

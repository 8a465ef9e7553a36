// Package expiry decides whether a command that has waited or travelled may still
// start. It reads no clock and does no I/O. See DESIGN.md.
package expiry

import (
	"context"
	"time"

	"callboard/bridge/drive/holds"
)

// Ticket is what a client's connection knows about one of its commands.
type Ticket struct {
	// Issued is a local time no later than when the client issued the command.
	Issued    time.Time    `json:"-"`
	Position  Position     `json:"position,omitzero"`
	Cancelled bool         `json:"cancelled,omitempty"` // before it left the connection
	After     Predecessors `json:"after,omitempty"`
	// Accepted is the zero value in a task that release 0.5 has stored.
	Accepted holds.Request `json:"accepted,omitzero"`
}

type key struct{}

// With returns a context for the command of a ticket.
func With(ctx context.Context, t Ticket) context.Context { return context.WithValue(ctx, key{}, t) }

// From returns a context's ticket, or the zero Ticket.
func From(ctx context.Context) Ticket {
	t, _ := ctx.Value(key{}).(Ticket)
	return t
}

// Position is a command's place among those of one client.
type Position struct {
	Stream     string `json:"stream"` // the client's session, or else its connection; "": unordered
	Attachment uint64 `json:"attachment,omitempty"`
	Connection string `json:"connection"`
	Number     uint64 `json:"number"` // within the connection
}

// Precedes reports whether p is known to have been sent before q, of the same stream.
func (p Position) Precedes(q Position) bool {
	if p.Connection == q.Connection {
		return p.Number < q.Number
	}
	return p.Attachment < q.Attachment
}

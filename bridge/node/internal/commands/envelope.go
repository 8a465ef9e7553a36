package commands

import (
	"context"
	"fmt"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/sender"
	"callboard/bridge/node/internal/peers"
	"callboard/subscribe/protocol"
)

// envelope is a command on its way to the robot's broker. Tasks stored by older
// releases have only the command's own fields.
type envelope struct {
	protocol.Command
	Sender sender.Sender `json:"sender,omitzero"`
	Ticket expiry.Ticket `json:"ticket,omitzero"`
	Origin clockID       `json:"origin,omitzero"`
	Time   time.Duration `json:"time,omitempty"` // of issue, by the clock of Origin
}

// wrap puts a command into an envelope, with the sender and ticket of ctx.
func (rt *Router) wrap(ctx context.Context, m protocol.Command) *envelope {
	m.Issued = 0 // meaningful only on the client's connection
	e := &envelope{Command: m, Sender: sender.From(ctx), Ticket: expiry.From(ctx), Origin: rt.Clocks.own}
	if e.Ticket.Issued.IsZero() {
		e.Ticket.Issued = time.Now()
	}
	e.Time = rt.Clocks.clockAt(e.Ticket.Issued)
	return e
}

// deliver runs a command at a robot of this broker, unless it has expired or a later
// command of its client has started.
func (rt *Router) deliver(ctx context.Context, e *envelope) (any, error) {
	if e.Ticket.Cancelled {
		return nil, &protocol.Problem{Code: protocol.Cancelled, Message: "the command was cancelled before it started"}
	}
	ctx = expiry.With(sender.With(ctx, e.Sender), e.Ticket)
	m := e.Command
	if !rt.Robots.Reads(m.Robot) {
		return nil, &protocol.Problem{Code: protocol.NotFound, Message: fmt.Sprintf("no robot is named %q here", m.Robot)}
	}
	if m.Name == protocol.CommandTake && e.Sender.Lease <= 0 { // as in a stored task; it would outlast its connection
		return nil, &protocol.Problem{Code: protocol.Conflict, Message: m.Robot + " was not taken: a take needs a connection that renews it; send it without a key, or send hold"}
	}
	lifetime, limited := m.Lifetime()
	limited = limited && !e.Sender.Release // a late release ends no one else's motion
	var issued time.Time
	if limited {
		var err error
		if issued, err = rt.Clocks.localTime(ctx, e.Origin, e.Time, lifetime); err != nil {
			return nil, e.dropped("its age is unknown: " + err.Error())
		}
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, issued.Add(lifetime))
		defer cancel()
	}
	return rt.order.run(ctx, e, func(ctx context.Context) (any, error) {
		if limited {
			if time.Since(issued) >= lifetime {
				return nil, e.dropped(errExpired.Error())
			}
			ticket := e.Ticket
			ticket.Issued = issued
			ctx = expiry.With(ctx, ticket)
		}
		return rt.command(ctx, m)
	})
}

// answerTime returns how long the robot's broker has to answer.
func (e *envelope) answerTime() time.Duration {
	if e.TTL > 0 {
		return time.Duration(min(e.TTL, longestTTL.Seconds()) * float64(time.Second))
	}
	return peers.AnswerTime
}

func (e *envelope) dropped(why string) error {
	return &protocol.Problem{Code: protocol.Unavailable, Message: fmt.Sprintf("%s: the command %.64q was dropped because %s", e.Robot, e.Name, why)}
}

// acceptOnce accepts a command that its client's broker has not.
func (rt *Router) acceptOnce(grant clientapi.Grant, e *envelope) {
	if e.Ticket.Accepted == (holds.Request{}) {
		e.Ticket.Accepted = rt.Orders.Accept(e.Command, e.Sender, grant)
	}
}

// deliverNamed is deliver for a command that names its robot. A release of that may change orders.
func (rt *Router) deliverNamed(ctx context.Context, e *envelope) (any, error) {
	if e.Name != protocol.CommandRelease {
		return rt.deliver(ctx, e)
	}
	before, _ := rt.Orders.Book.Watch()
	result, err := rt.deliver(ctx, e)
	if after, _ := rt.Orders.Book.Watch(); after.Orders != before.Orders {
		return withWarnings(result, rt.Orders.Settle(ctx)...), err
	}
	return result, err
}

// withWarnings adds warnings to the result of a hold or release.
func withWarnings(result any, warnings ...string) any {
	if len(warnings) == 0 {
		return result
	}
	outcome := protocol.NewRobotResult("", result, nil)
	return protocol.HoldResult{Warnings: append(outcome.Warnings, warnings...), Released: outcome.Released, LockedOut: protocol.IsLockedOut(result)}
}

package push

import (
	"context"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/sender"
	"callboard/subscribe/protocol"
)

// maxHolds bounds a session's pending holds of single robots.
const maxHolds = 4096

// maxPatterns bounds a session's pending commands of one name for patterns. Each asks every broker.
const maxPatterns = 1024

// isDirect reports whether a command bypasses the lanes. In a lane, a hold would wait for
// stuck commands, and a pattern would make every robot wait for the slowest.
func isDirect(m protocol.Command) bool { return m.Name == protocol.CommandHold || m.HasPattern() }

// accepter is a broker that orders holds and releases by when it has read them.
type accepter interface {
	Accept(ctx context.Context, grant clientapi.Grant, m protocol.Command) context.Context
}

func changesHold(m protocol.Command) bool {
	return m.Name == protocol.CommandHold || m.Name == protocol.CommandTake || m.Name == protocol.CommandRelease
}

// ticket returns the ticket of a command that has just been read.
func (s *session) ticket(ctx context.Context, from sender.Sender, m protocol.Command) expiry.Ticket {
	ticket := s.tickets.next(m)
	if broker, ok := s.server.config.Broker.(accepter); ok && changesHold(m) {
		ticket.Accepted = expiry.From(broker.Accept(sender.With(ctx, from), *s.grant, m)).Accepted
	}
	if release := ticket.Accepted.Release; release != nil && m.Key != "" && s.tickets.predatesResume(ticket) {
		release.Seen = nil
		release.IsResent = true
	}
	ticket.After = s.unanswered.predecessors(m, expiry.MotionOf(from, m))
	if isDirect(m) {
		s.keyed.addPredecessors(m.Robot, &ticket.After)
	}
	return ticket
}

// startDirect runs the job of a command at once. The end of the connection does not cancel it.
// A motion counts toward the pending commands.
func (s *session) startDirect(m protocol.Command, answer clientapi.Answer, job func(context.Context) (any, error)) error {
	moves := directKindOf(m).moves
	if moves && !s.lanes.reserve() {
		return tooManyPending()
	}
	s.server.running.Go(func() {
		result, err := job(s.server.sessionContext)
		if moves {
			s.lanes.endReservation()
		}
		if s.ctx.Err() == nil {
			answer(result, err)
		}
	})
	return nil
}

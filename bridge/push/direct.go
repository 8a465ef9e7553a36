package push

import (
	"context"
	"fmt"
	"sync"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/sender"
	"callboard/subscribe/protocol"
)

// maxHolds bounds a session's pending holds of single robots.
const maxHolds = 4096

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

// unanswered tracks a session's pending commands without a key, so that the robot's broker can
// order those that the lanes do not.
type unanswered struct {
	mu      sync.Mutex
	inLanes map[uint64]string // robots, by number of the command
	direct  map[uint64]string // robots or patterns, likewise
	counts  map[directKind]int
}

// directKind names direct commands that share a bound, so that only holds can crowd out a hold.
type directKind struct {
	name    string
	pattern bool
}

// predecessors returns the pending commands that m could overtake.
func (u *unanswered) predecessors(m protocol.Command) (before expiry.Predecessors) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for number, robots := range u.direct {
		before.Add(m.Robot, robots, number)
	}
	if isDirect(m) {
		for number, robot := range u.inLanes {
			before.Add(m.Robot, robot, number)
		}
	}
	return before
}

// add records a command, unless too many of its kind are pending.
func (u *unanswered) add(m protocol.Command, number uint64) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.inLanes == nil {
		u.inLanes = map[uint64]string{}
		u.direct = map[uint64]string{}
		u.counts = map[directKind]int{}
	}
	if !isDirect(m) {
		u.inLanes[number] = m.Robot
		return nil
	}
	kind := directKind{m.Name, m.HasPattern()}
	limit := maxHolds
	if kind.pattern {
		limit = maxPending
	}
	if u.counts[kind] == limit {
		return &protocol.Problem{Code: protocol.Overloaded, Message: fmt.Sprintf("%d %s commands of this client are already pending; expected fewer at a time", limit, m.Name)}
	}
	u.counts[kind]++
	u.direct[number] = m.Robot
	return nil
}

func (u *unanswered) remove(m protocol.Command, number uint64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.inLanes, number)
	if isDirect(m) {
		delete(u.direct, number)
		u.counts[directKind{m.Name, m.HasPattern()}]--
	}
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
	ticket.After = s.unanswered.predecessors(m)
	if isDirect(m) {
		s.keyed.addPredecessors(m.Robot, &ticket.After)
	}
	return ticket
}

// startDirect runs a job at once. The end of the connection does not cancel it.
func (s *session) startDirect(answer clientapi.Answer, job func(context.Context) (any, error)) {
	s.server.running.Go(func() {
		result, err := job(s.server.sessionContext)
		if s.ctx.Err() == nil {
			answer(result, err)
		}
	})
}

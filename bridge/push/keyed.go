package push

import (
	"context"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/sender"
	"callboard/subscribe/protocol"
)

// maxKeyed bounds the unanswered commands that are tracked. Others can be overtaken,
// in which case the robot's broker drops them.
const maxKeyed = 4096

// keyed tracks a connection's commands with a key. Their replies bypass the lanes.
type keyed struct {
	mu      sync.Mutex
	waiting map[string]bool         // by key, those in a lane; true: cancelled
	sent    map[string]keyedCommand // by key, those at the broker
}

type keyedCommand struct {
	command  protocol.Command
	from     sender.Sender
	ticket   expiry.Ticket
	expires  time.Time
	answered chan struct{}
}

// keyedCommand passes a command with a key to the broker, after the commands in its lane.
func (s *session) keyedCommand(ctx context.Context, lane string, m protocol.Command, answer clientapi.Answer) error {
	if m.Name == protocol.CommandTake {
		return badMessage("a take ends with its connection, so it cannot have a key; send it without one")
	}
	if m.Name == protocol.CommandForget {
		return badMessage("forget acts on all brokers at once, so it cannot have a key; send it without one")
	}
	from := s.sender(ctx)
	ticket := s.ticket(ctx, from, m)
	s.noteCommand(from, m, ticket.Issued)
	send := func(ctx context.Context) error {
		ticket.Cancelled = s.keyed.leaveLane(m.Key)
		s.keyed.add(m, from, ticket)
		err := s.server.config.Broker.Task(expiry.With(sender.With(ctx, from), ticket), s.conn, &m)
		if err != nil {
			s.keyed.answered(m.Key)
		}
		return err
	}
	if isDirect(m) || !s.lanes.runs(lane) {
		return send(ctx)
	}
	s.keyed.enterLane(m.Key)
	onlyErrors := func(_ any, err error) {
		if err != nil {
			answer(nil, err)
		}
	}
	err := s.enqueue(ctx, lane, commandJob(from, m, &ticket), onlyErrors, func(ctx context.Context) (any, error) { return nil, send(ctx) })
	if err != nil {
		s.keyed.leaveLane(m.Key)
	}
	return err
}

func (k *keyed) enterLane(key string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.waiting == nil {
		k.waiting = map[string]bool{}
	}
	k.waiting[key] = false
}

func (k *keyed) leaveLane(key string) (cancelled bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	cancelled = k.waiting[key]
	delete(k.waiting, key)
	return cancelled
}

// cancel marks a command that the broker does not have yet.
func (k *keyed) cancel(key string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if _, waits := k.waiting[key]; waits {
		k.waiting[key] = true
	}
}

func (k *keyed) add(m protocol.Command, from sender.Sender, ticket expiry.Ticket) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if _, again := k.sent[m.Key]; again || len(k.sent) >= maxKeyed {
		return
	}
	if k.sent == nil {
		k.sent = map[string]keyedCommand{}
	}
	ttl, _ := protocol.Command{Key: m.Key, TTL: m.TTL}.Lifetime() // of the task, whatever the command
	k.sent[m.Key] = keyedCommand{m, from, ticket, time.Now().Add(ttl), make(chan struct{})}
}

func (k *keyed) answered(key string) (c keyedCommand, found bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if c, found = k.sent[key]; found {
		close(c.answered)
		delete(k.sent, key)
	}
	return c, found
}

// addPredecessors adds the unanswered commands that a direct command for some robots could overtake.
func (k *keyed) addPredecessors(robots string, before *expiry.Predecessors) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range k.sent {
		before.Add(robots, c.command.Robot, c.ticket.Position.Number)
	}
}

// noteKeyedReply notes the reply to a command with a key. It does not block.
func (s *session) noteKeyedReply(reply *protocol.Reply) {
	c, found := s.keyed.answered(reply.Key)
	if !found || s.server.lockstep != nil {
		return
	}
	m := c.command
	if reply.Error != nil {
		s.noteAnswer(c.from, m, nil, &protocol.Problem{Code: reply.Error.Code})
		return
	}
	s.noteAnswer(c.from, m, reply.Result, nil)
	s.finishTied(s.beginTied(c.from, s.credential.Load().grant, m), m, reply.Result, nil)
}

// await waits until the earlier commands sent to m's robot are answered or have expired, or
// until m itself has expired. A later stop can be sent first, and waits for m.
func (k *keyed) await(ctx context.Context, m protocol.Command, ticket expiry.Ticket) {
	var earlier []keyedCommand
	k.mu.Lock()
	for _, c := range k.sent {
		if c.command.Robot == m.Robot && c.ticket.Position.Number < ticket.Position.Number {
			earlier = append(earlier, c)
		}
	}
	k.mu.Unlock()
	lifetime, limited := m.Lifetime()
	for _, c := range earlier {
		wait := time.Until(c.expires)
		if limited {
			wait = min(wait, lifetime-time.Since(ticket.Issued))
		}
		select {
		case <-c.answered:
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}

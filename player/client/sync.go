package client

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"callboard/player"
	"callboard/player/iface"
)

// maxSyncsInFlight is how many requests of Sync may wait for one port. It is below
// maxGivenUpAlike, so a burst that times out does not keep out the next Sync.
const maxSyncsInFlight = 8

// syncRound is one request, shared by calls of Sync that all began before it was sent.
type syncRound struct {
	done chan struct{}
	err  error // set before done is closed
}

// syncQueue schedules the rounds of one port.
type syncQueue struct {
	mu       sync.Mutex
	inFlight int
	unsent   *syncRound // waits for a round in flight to end; nil: no call waits
}

// join returns a round that has not been sent. If mustSend is set, the caller has to send it.
func (q *syncQueue) join() (round *syncRound, mustSend bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.inFlight < maxSyncsInFlight {
		q.inFlight++
		return &syncRound{done: make(chan struct{})}, true
	}
	if q.unsent == nil {
		q.unsent = &syncRound{done: make(chan struct{})}
	}
	return q.unsent, false
}

// finish ends a round, and returns the one to send in its place, or nil.
func (q *syncQueue) finish(round *syncRound, err error) *syncRound {
	q.mu.Lock()
	defer q.mu.Unlock()
	round.err = err
	close(round.done)
	next := q.unsent
	q.unsent = nil
	if next == nil {
		q.inFlight--
	}
	return next
}

// Sync returns once the server has read everything sent earlier on the current
// connection. Its errors are those of Request. Many concurrent calls share round trips.
func (c *Client) Sync(ctx context.Context) error {
	s, err := c.current()
	if err != nil || len(s.listed) == 0 {
		return err
	}
	if err := s.awaitSyncRound(ctx, s.listed[0]); err != nil {
		return fmt.Errorf("sync with %s: %w", c.cfg.Address, err)
	}
	return c.syncOtherPorts(ctx, s)
}

// syncPortOf is Sync for the port that has a device.
func (c *Client) syncPortOf(ctx context.Context, device player.Addr) error {
	s, err := c.current()
	if err != nil {
		return err
	}
	return s.awaitSyncRound(ctx, device)
}

func (s *session) awaitSyncRound(ctx context.Context, device player.Addr) error {
	if err := expired(ctx); err != nil {
		return err
	}
	queue := s.pending.syncQueueOf(device)
	round, mustSend := queue.join()
	if mustSend {
		go s.sendSyncRounds(queue, round, device)
	}
	if _, err := await(ctx, round.done, s.cfg.RequestTimeout); err != nil {
		return err
	}
	return round.err
}

// sendSyncRounds sends rounds until none waits. It uses no caller's context, because
// rounds are shared. The end of the session fails them at once.
func (s *session) sendSyncRounds(queue *syncQueue, round *syncRound, device player.Addr) {
	for round != nil {
		round = queue.finish(round, s.askDriverOf(device))
	}
}

// askDriverOf waits for any answer to a request that the server handles itself, in order,
// however busy its drivers are. Unlike Request, it never uses a later connection.
func (s *session) askDriverOf(device player.Addr) error {
	server := player.Addr{Interf: player.InterfacePlayer}
	x := &exchange{id: id(server), subtype: player.PlayerDriverinfo, done: make(chan answer, 1)}
	if err := s.ask(x, server, &iface.DeviceDriverinfo{Addr: device}); err != nil {
		return err
	}
	reply, err := await(context.Background(), x.done, s.cfg.RequestTimeout)
	if err != nil {
		s.pending.abandon(x)
		s.count.timeouts.Add(1)
		return err
	}
	return reply.err
}

// Connected reports whether the client has a session.
func (c *Client) Connected() bool {
	_, err := c.current()
	return err == nil
}

// Native reports whether the client is connected to a Callboard server, such as its simulator.
func (c *Client) Native() bool {
	s, err := c.current()
	return err == nil && strings.HasSuffix(s.version, ours)
}

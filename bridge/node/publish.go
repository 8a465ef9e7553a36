package node

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"callboard/bridge/attach"
	"callboard/bridge/internal/published"
	"callboard/bridge/overlay"
	"callboard/subscribe/protocol"
)

// This file is the publisher's side. See bridge/internal/published/DESIGN.md.

const (
	maxParcel      = 64        // readings that are tested in one step
	maxParcelBytes = 128 << 10 // of their bodies
	maxRemote      = 16384     // robots that a connection remembers to be elsewhere
	forwardPause   = 50 * time.Millisecond
)

// feed is the queue of a connection's published readings.
type feed struct {
	out     attach.Outbox
	session string
	queue   chan *queued
	remote  map[string]bool // robots that another broker answered for; the worker's

	working, closed bool // guarded by publishing.mu
}

// queued is a reading that waits for its answer.
type queued struct {
	id, robot string
	stream    uint64
	reading   *published.Reading
	problem   *protocol.ErrorInfo
}

// parcel holds consecutive readings of one publisher for one robot.
type parcel struct {
	Robot    string               `json:"robot"`
	Session  string               `json:"session"`
	Edge     overlay.BrokerID     `json:"edge"`
	Stream   uint64               `json:"stream"` // the scope of the readings' ids
	Readings []*published.Reading `json:"readings"`
}

// outcomes has the error of each reading of a parcel, nil for one that was accepted.
type outcomes []*protocol.ErrorInfo

func errorInfo(err error) *protocol.ErrorInfo {
	p := protocol.ProblemOf(err)
	return &protocol.ErrorInfo{Code: p.Code, Message: p.Message}
}

// Publish implements attach.PublishBroker.
func (n *Node) Publish(ctx context.Context, conn uint64, m *protocol.Publish) error {
	reading, err := published.Parse(m)
	if err != nil {
		return &protocol.Problem{Code: protocol.BadMessage, Message: err.Error()}
	}
	f := n.feed(ctx, overlay.Conn(conn))
	if f == nil {
		return nil // the connection is closing; without an answer, the client resends
	}
	stream := published.Hash(n.grant(conn).Token, cmp.Or(m.Publisher, f.session), m.Robot)
	select {
	case f.queue <- &queued{id: m.ID, robot: m.Robot, stream: stream, reading: reading}:
	case <-n.queue.ended:
	case <-ctx.Done():
	}
	p := &n.publishing
	p.mu.Lock()
	defer p.mu.Unlock()
	if !f.working && p.ctx.Err() == nil {
		f.working = true
		p.busy[f.session]++
		p.workers.Go(func() { n.drain(p.ctx, f) })
	}
	return nil
}

// feed returns a connection's feed, or nil if the connection has no session.
func (n *Node) feed(ctx context.Context, conn overlay.Conn) *feed {
	c := n.conn(conn)
	if c == nil {
		return nil
	}
	if c.feed == nil {
		var session string
		if n.awaitPublishing(ctx) != nil || n.ask(ctx, func() { session = n.broker.SessionName(conn) }) != nil || session == "" {
			return nil
		}
		c.feed = &feed{out: c.out, session: session, queue: make(chan *queued, protocol.PublishWindow), remote: map[string]bool{}}
	}
	return c.feed
}

// closeFeed notes the end of a connection. Its queued readings are still tested.
func (n *Node) closeFeed(c *conn) {
	if c != nil && c.feed != nil {
		n.publishing.mu.Lock()
		defer n.publishing.mu.Unlock()
		c.feed.closed = true
		n.publishing.checkSoon()
	}
}

// take empties a feed's queue. If it was empty, the worker must return.
func (p *publishing) take(f *feed) (batch []*queued) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for range len(f.queue) {
		batch = append(batch, <-f.queue)
	}
	if batch == nil {
		f.working = false
		if p.busy[f.session]--; p.busy[f.session] == 0 {
			delete(p.busy, f.session)
		}
		if f.closed {
			p.checkSoon()
		}
	}
	return batch
}

// drain delivers and answers a feed's readings until none waits.
func (n *Node) drain(ctx context.Context, f *feed) {
	for batch := n.publishing.take(f); batch != nil; batch = n.publishing.take(f) {
		n.routeAll(ctx, f, batch)
		if n.awaitDurable(ctx) != nil {
			continue // the broker is stopping
		}
		for _, q := range batch {
			if q.id != "" {
				f.out.Send(&protocol.Reply{ID: q.id, OK: q.problem == nil, Error: q.problem})
			} else if q.problem != nil {
				f.out.Send(&protocol.Error{Code: q.problem.Code, Message: q.problem.Message})
			}
		}
	}
}

// routeAll delivers readings in order, except that known remote robots do not wait for others.
func (n *Node) routeAll(ctx context.Context, f *feed, batch []*queued) {
	if len(f.remote) > maxRemote {
		clear(f.remote)
	}
	remote := map[string][]*queued{}
	for len(batch) > 0 {
		some, robot := firstParcel(batch), batch[0].robot
		if batch = batch[len(some):]; f.remote[robot] {
			remote[robot] = append(remote[robot], some...)
		} else if n.route(ctx, f.session, some, false) {
			f.remote[robot] = true
		}
	}
	var forwarding sync.WaitGroup
	var mu sync.Mutex
	for robot, rest := range remote {
		forwarding.Go(func() {
			reached := true
			for len(rest) > 0 {
				some := firstParcel(rest)
				reached, rest = n.route(ctx, f.session, some, reached), rest[len(some):]
			}
			mu.Lock()
			defer mu.Unlock()
			f.remote[robot] = reached
		})
	}
	forwarding.Wait()
}

func firstParcel(all []*queued) []*queued {
	n := 0
	for bytes := 0; n < min(len(all), maxParcel) && bytes < maxParcelBytes && all[n].stream == all[0].stream && all[n].robot == all[0].robot; n++ {
		bytes += len(all[n].reading.Body) + 8*len(all[n].reading.Bearings)
	}
	return all[:n]
}

// route delivers one parcel's readings and sets their problems. It reports whether another
// broker answered. With retry, readings that have ids are resent while that broker is
// unavailable, as during its takeover.
func (n *Node) route(ctx context.Context, session string, some []*queued, retry bool) (remote bool) {
	for start := time.Now(); len(some) > 0; {
		p := &parcel{Robot: some[0].robot, Session: session, Edge: n.config.Overlay.ID, Stream: some[0].stream}
		for _, q := range some {
			p.Readings = append(p.Readings, q.reading)
		}
		results, remote, err := n.send(ctx, p)
		if err == nil {
			for i, q := range some {
				q.problem = results[i]
			}
			return remote
		}
		problem := errorInfo(err)
		for _, q := range some {
			q.problem = problem
		}
		if !retry || problem.Code != protocol.Unavailable || time.Since(start) > answerTime || !pause(ctx, forwardPause) {
			break
		}
		some = slices.DeleteFunc(slices.Clone(some), func(q *queued) bool { return q.id == "" })
	}
	return false
}

// pause waits, and reports false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// send delivers a parcel to its robot, which it creates here if no broker has the name.
func (n *Node) send(ctx context.Context, p *parcel) (results outcomes, remote bool, err error) {
	elsewhere := func() bool { return err != nil && protocol.ProblemOf(err).Code == protocol.NotFound }
	if n.networked() && !n.reads(p.Robot) {
		if results, err = n.forward(ctx, "", p); !elsewhere() {
			return results, true, err
		}
		if reader := n.findReader(ctx, p.Robot); reader != "" {
			if results, err = n.forward(ctx, reader, p); !elsewhere() {
				return results, true, err
			}
		}
	}
	if results, err = n.accept(ctx, p, true); !elsewhere() {
		return results, false, err
	}
	results, err = n.forward(ctx, "", p) // another broker created it at the same time
	return results, true, err
}

// forward sends a parcel to a broker, by default the one that the registry names.
func (n *Node) forward(ctx context.Context, to overlay.BrokerID, p *parcel) (results outcomes, err error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime/2)
	defer cancel()
	body, err := n.askBroker(ctx, to, p.Robot, question{Publishing: &publishQuestion{Parcel: p}})
	if err != nil && ctx.Err() == nil {
		return nil, err
	}
	if json.Unmarshal(body, &results) != nil || len(results) != len(p.Readings) {
		return nil, &protocol.Problem{Code: protocol.Unavailable, Message: fmt.Sprintf("the broker of %.64q did not confirm the reading; it may have been tested", p.Robot)}
	}
	return results, nil
}

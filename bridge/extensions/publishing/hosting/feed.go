package hosting

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/node/hostapi"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/published"
	"callboard/subscribe/protocol"
)

const (
	maxParcel      = 64        // readings that are tested in one step
	maxParcelBytes = 128 << 10 // of their bodies
	maxRemote      = 16384     // robots that a connection remembers to be elsewhere
)

var errStopped = errors.New("the broker is shutting down")

// Feed is the queue of a connection's published readings.
type Feed struct {
	service *Service
	out     hostapi.Client
	session string
	queue   chan *queued
	remote  map[string]destination // of the robots that are not here; the worker's

	working, closed bool // guarded by Service.mu
}

// NewFeed returns the feed of a session's connection.
func (s *Service) NewFeed(session string, client hostapi.Client) hostapi.Feed {
	return &Feed{service: s, out: client, session: session, queue: make(chan *queued, protocol.PublishWindow), remote: map[string]destination{}}
}

// queued is a reading that waits for its answer.
type queued struct {
	id, robot string
	stream    uint64
	reading   *published.Reading
	sentAt    time.Time // by the publisher, as far as pings show
	problem   *protocol.ErrorInfo
}

// isInvalid reports whether it comes from NoteInvalid. No stream is 0.
func (q *queued) isInvalid() bool { return q.stream == 0 }

// parcel holds consecutive readings of one publisher for one robot.
type parcel struct {
	Robot    string               `json:"robot"`
	Session  string               `json:"session"`
	Edge     api.BrokerID         `json:"edge"`
	Stream   uint64               `json:"stream"` // the scope of the readings' ids
	Readings []*published.Reading `json:"readings"`
	Date     expiry.Date          `json:"date,omitzero"` // up to which the readings' delays count

	changesPublisher bool // set by the host: a device's previous reading was not of this stream
	isOvertaken      bool // set by the host: its call has timed out, and a later parcel came first
}

// outcomes has the error of each reading of a parcel, nil for one that was accepted.
type outcomes []*protocol.ErrorInfo

// ErrorInfo returns an error as a reply has it.
func ErrorInfo(err error) *protocol.ErrorInfo {
	p := protocol.ProblemOf(err)
	return &protocol.ErrorInfo{Code: p.Code, Message: p.Message}
}

// Publish queues the reading of a message, and blocks while the queue is full. Call it after AwaitReady.
func (f *Feed) Publish(ctx context.Context, token string, m *protocol.Publish, reading *published.Reading) {
	stream := published.Hash(token, cmp.Or(m.Publisher, f.session), m.Robot)
	lag, _ := lagOf(f.out, m.ID != "")
	f.service.enqueue(ctx, f, &queued{id: m.ID, robot: m.Robot, stream: stream, reading: reading, sentAt: time.Now().Add(-lag)})
}

// NoteInvalid is Publish for a reading that the caller refuses. It outdates the session's last event
// of that device, or of all devices if the message names none.
func (f *Feed) NoteInvalid(ctx context.Context, m *protocol.Publish) {
	problem := &protocol.ErrorInfo{Code: protocol.BadMessage}
	devices := published.DevicesOf(m)
	if devices == nil {
		f.service.enqueue(ctx, f, &queued{robot: allDevices, reading: &published.Reading{}, problem: problem})
	}
	for _, d := range devices {
		f.service.enqueue(ctx, f, &queued{robot: m.Robot, reading: &published.Reading{Interface: d.Interface, Index: d.Index}, problem: problem})
	}
}

func (s *Service) enqueue(ctx context.Context, f *Feed, q *queued) {
	s.noteSent(f.out, q)
	select {
	case f.queue <- q:
	case <-s.ctx.Done():
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	one := s.findSender(f.session)
	one.readsReplies = one.readsReplies || q.id != ""
	if !f.working && s.ctx.Err() == nil {
		f.working = true
		one.workers++
		s.workers.Go(func() { s.drain(s.ctx, f) })
	}
}

// Close notes the end of a connection. Its queued readings are still tested.
func (f *Feed) Close() {
	s := f.service
	s.mu.Lock()
	defer s.mu.Unlock()
	f.closed = true
	s.checkSoon()
}

// take empties a feed's queue. If it was empty, the worker must return.
func (s *Service) take(f *Feed) (batch []*queued) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for range len(f.queue) {
		batch = append(batch, <-f.queue)
	}
	one := s.senders[f.session]
	one.waitingSince = time.Now()
	if batch == nil {
		f.working = false
		one.workers--
		one.waitingSince = time.Time{}
		if f.closed {
			s.checkSoon()
		}
	}
	return batch
}

// drain delivers and answers a feed's readings until none waits.
func (s *Service) drain(ctx context.Context, f *Feed) {
	for batch := s.take(f); batch != nil; batch = s.take(f) {
		s.routeAll(ctx, f, batch)
		if s.broker.AwaitStored(ctx) != nil || ctx.Err() != nil {
			continue // the broker is stopping
		}
		for _, q := range batch {
			if q.id != "" {
				f.out.Send(&protocol.Reply{ID: q.id, OK: q.problem == nil, Error: q.problem})
			} else if q.problem != nil && !q.isInvalid() {
				f.out.Send(&protocol.Error{Code: q.problem.Code, Message: q.problem.Message})
			}
		}
	}
}

// routeAll delivers readings in order, except that known remote robots do not wait for others.
func (s *Service) routeAll(ctx context.Context, f *Feed, batch []*queued) {
	if len(f.remote) > maxRemote {
		clear(f.remote)
	}
	remote := map[string][]*queued{}
	for len(batch) > 0 {
		some, robot := firstParcel(batch), batch[0].robot
		if batch = batch[len(some):]; f.remote[robot] >= elsewhere {
			remote[robot] = append(remote[robot], some...)
		} else if to := s.route(ctx, f.session, some, here); to >= elsewhere {
			f.remote[robot] = to
		}
	}
	var forwarding sync.WaitGroup
	var mu sync.Mutex
	for robot, rest := range remote {
		forwarding.Go(func() {
			mu.Lock()
			reached := f.remote[robot]
			mu.Unlock()
			for len(rest) > 0 {
				some := firstParcel(rest)
				reached, rest = s.route(ctx, f.session, some, reached), rest[len(some):]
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

package stage

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"callboard/player"
)

// maxBacklog bounds the bytes of the readings that wait for their step.
const maxBacklog = 256 << 20

var errBacklog = errors.New("the run cannot keep up with Stage's readings; use fewer --jobs or robots")

// message is a reading, or a change of a device.
type message struct {
	device    *device
	described *player.Device // as it was when the message arrived
	isReading bool
	subtype   uint8
	stamp     time.Duration // by Stage's clock
	body      []byte
}

// microseconds rounds a time in s to Stage's resolution.
func microseconds(s float64) time.Duration {
	return time.Duration(math.Round(s*1e6)) * time.Microsecond
}

// stream is the readings of one device and subtype.
type stream struct {
	latest   message
	period   time.Duration // between its last two stamps; 0 if unknown
	isSilent bool          // it has missed a step, and is not waited for until it sends again
}

// owes reports whether a step should wait for a reading of the stream.
func (s *stream) owes(next *step) bool {
	expected := s.latest.stamp + cmp.Or(s.period, next.to-next.from)
	// Another driver may always be a step behind Stage.
	isLagging := !s.latest.device.isSimulated && expected <= next.from
	return expected <= next.to && !s.isSilent && !isLagging
}

type streamKey struct {
	device  *device
	subtype uint8
}

// step is the readings with stamps in (from, to].
type step struct {
	from, to time.Duration
	due      chan time.Time // closed when the step is complete, or cannot be
	isDue    bool
	hasBegun bool // Stage's clock has reached its end
	timer    *time.Timer
}

func (s *step) release() {
	if !s.isDue {
		s.isDue = true
		s.timer.Stop()
		close(s.due)
	}
}

// inbox sorts the messages of all connections into steps. It is safe for concurrent use.
type inbox struct {
	interval time.Duration // of a step
	timeout  time.Duration // wall time for which Stage's clock may stop

	mu      sync.Mutex
	streams map[streamKey]*stream
	order   []*stream     // by first arrival
	clock   time.Duration // the highest stamp of a simulated device
	queue   []message     // empty before begin
	backlog int           // bytes in queue
	next    *step         // nil before begin
	err     error         // the first

	news chan struct{} // signalled after each burst and failure
}

func newInbox(interval, timeout time.Duration) *inbox {
	return &inbox{interval: interval, timeout: timeout, streams: map[streamKey]*stream{}, news: make(chan struct{}, 1)}
}

// add takes a message. Before begin, only the latest reading of each stream is kept.
func (in *inbox) add(m message) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if m.isReading {
		in.follow(m)
	}
	if in.next == nil || in.err != nil {
		return
	}
	in.queue = append(in.queue, m)
	in.backlog += len(m.body)
	if in.backlog > maxBacklog {
		in.failLocked(errBacklog)
	}
}

func (in *inbox) follow(m message) {
	key := streamKey{m.device, m.subtype}
	s := in.streams[key]
	if s == nil {
		s = &stream{}
		in.streams[key] = s
		in.order = append(in.order, s)
	} else if m.stamp > s.latest.stamp {
		s.period = m.stamp - s.latest.stamp
	}
	s.latest = m
	s.isSilent = false
	if m.device.isSimulated {
		in.clock = max(in.clock, m.stamp)
	}
}

// endBurst follows the messages that have arrived together.
func (in *inbox) endBurst() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.signal()
	if in.next != nil {
		in.review(in.next)
	}
}

func (in *inbox) signal() {
	select {
	case in.news <- struct{}{}:
	default:
	}
}

// review releases a step once each stream that owes it a reading has delivered. After half a
// step it stops waiting for them, and their readings arrive with the next one.
func (in *inbox) review(s *step) {
	if s.isDue || in.clock < s.to {
		return
	}
	if !slices.ContainsFunc(in.order, func(one *stream) bool { return one.owes(s) }) {
		s.release()
		return
	}
	if !s.hasBegun {
		s.hasBegun = true
		s.timer.Reset(in.interval / 2)
	}
}

// expire ends the wait for a step.
func (in *inbox) expire(s *step) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if s.isDue {
		return
	}
	if in.clock < s.to {
		in.failLocked(fmt.Errorf("no reading came from Stage for %v", in.timeout))
	}
	for _, one := range in.order {
		one.isSilent = one.isSilent || one.owes(s)
	}
	s.release()
}

// fail ends the run with an error, unless it has one.
func (in *inbox) fail(err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.failLocked(err)
}

func (in *inbox) failLocked(err error) {
	if in.err == nil {
		in.err = err
	}
	in.signal()
	if in.next != nil {
		in.next.release()
	}
}

// latest returns the latest reading of each stream, and Stage's clock.
func (in *inbox) latest() (readings []message, clock time.Duration, err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, s := range in.order {
		readings = append(readings, s.latest)
	}
	return readings, in.clock, in.err
}

// begin starts to keep messages, and returns Stage's clock.
func (in *inbox) begin() time.Duration {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.expect(in.clock)
	return in.clock
}

func (in *inbox) expect(from time.Duration) {
	s := &step{from: from, to: from + in.interval, due: make(chan time.Time)}
	s.timer = time.AfterFunc(in.timeout, func() { in.expire(s) })
	in.next = s
	if in.err != nil {
		s.release()
	}
	in.review(s)
}

// due returns a channel that is closed when take may be called.
func (in *inbox) due() <-chan time.Time {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.next.due
}

// take returns the messages of the next step, each device's in their order, and Stage's clock.
func (in *inbox) take() (taken []message, clock time.Duration, err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.err != nil {
		return nil, in.clock, in.err
	}
	var later []message
	waits := map[*device]bool{}
	for _, m := range in.queue {
		// A driver with a clock of its own would otherwise wait forever.
		isAhead := m.isReading && m.stamp > in.next.to && m.stamp <= in.clock+in.interval
		if isAhead || waits[m.device] {
			waits[m.device] = true
			later = append(later, m)
			continue
		}
		taken = append(taken, m)
		in.backlog -= len(m.body)
	}
	in.queue = later
	in.expect(in.next.to)
	return taken, in.clock, nil
}

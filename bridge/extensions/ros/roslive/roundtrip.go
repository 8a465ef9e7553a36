package roslive

import (
	"math"
	"sync"
	"time"

	"callboard/bridge/robots/rosrobot"
)

const (
	bridgeDrift  = 2e-4                   // the share that a bridge's clock may lose on this one
	leastBacklog = 250 * time.Millisecond // a longer wait in the bridge's queue is never taken for drift
	// Drift cannot be measured during a backlog, so a connection ends if one lasts this long.
	// The next begins with an empty queue.
	longestBacklog = 10 * time.Minute
)

// meter measures the round trips of one connection. The pongs of foxglove_bridge 3 overtake its
// queue of messages, so the wait in that queue is taken from their receive times.
type meter struct {
	mu      sync.Mutex
	latest  rosrobot.RoundTrip                  // zero before the first pong
	waiting map[string]func(rosrobot.RoundTrip) // for the next, by robot

	received int64         // ns, of the latest message
	arrived  time.Time     // of that
	queued   time.Duration // how much longer than the quickest message it took
	lateFrom time.Time     // when the first message of the present backlog arrived, or else the latest
	isRecent bool          // the latest message follows the latest pong

	stepped   time.Duration // by which the bridge's clock has just seemed to step back
	steppedAt time.Time     // when it last did
}

// takeMessage takes a sensor's message that the bridge received at a Unix time in ns.
func (m *meter) takeMessage(now time.Time, received int64) {
	const reordering = 50 * time.Millisecond // between the bridge's threads
	m.mu.Lock()
	defer m.mu.Unlock()
	hadBacklog := m.queued >= leastBacklog
	if !m.arrived.IsZero() {
		queued := time.Duration(m.estimateClock(now) - received)
		queued += m.undoFalseStep(now, queued)
		steppedBack := time.Duration(received-m.received) < -reordering
		steppedForward := hadBacklog && queued < -leastBacklog // by more than the queue held
		switch {
		case steppedBack:
			m.stepped += queued - m.queued
			m.steppedAt = now
		case !steppedForward:
			m.queued = max(0, queued)
		}
	}
	if !hadBacklog || m.queued < leastBacklog {
		m.lateFrom = now
	}
	m.received = received
	m.arrived = now
	m.isRecent = true
}

// undoFalseStep returns the size of a recent step back, if a message's wait fits the clock before
// it better. The step was then only a reordered message. It requires mu.
func (m *meter) undoFalseStep(now time.Time, queued time.Duration) time.Duration {
	const longestReordering = time.Second
	if now.Sub(m.steppedAt) > longestReordering {
		m.stepped = 0
	}
	if m.queued-queued <= m.stepped/2 {
		return 0
	}
	size := m.stepped
	m.stepped = 0
	return size
}

// estimateClock returns the receive time of a message that would arrive now without a wait. It requires mu.
func (m *meter) estimateClock(now time.Time) int64 {
	elapsed := now.Sub(m.arrived)
	if m.queued < leastBacklog {
		elapsed -= time.Duration(bridgeDrift * float64(elapsed))
	}
	return m.received + int64(m.queued+elapsed)
}

// bridgeTime returns the bridge's Unix time in ns. It reports false before a sensor's first message.
func (m *meter) bridgeTime(now time.Time) (ns int64, known bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.arrived.IsZero() {
		return 0, false
	}
	return m.estimateClock(now), true
}

// backlogSpan returns for how long every message has had a backlog.
func (m *meter) backlogSpan() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.arrived.Sub(m.lateFrom)
}

// takePong ends a round trip.
func (m *meter) takePong(now time.Time, took, quickest time.Duration) {
	const silence = time.Second // after which the queue may have emptied
	m.mu.Lock()
	var queued time.Duration
	if m.isRecent || now.Sub(m.arrived) < silence {
		queued = m.queued
	}
	m.isRecent = false
	trip := rosrobot.RoundTrip{Ended: now, Duration: max(took, quickest+queued), Quickest: quickest, BridgeClock: math.NaN()}
	if !m.arrived.IsZero() {
		trip.BridgeClock = float64(m.estimateClock(now)-int64(queued)) / 1e9
	}
	m.latest = trip
	waiting := m.waiting
	m.waiting = nil
	m.mu.Unlock()
	for _, done := range waiting {
		done(trip)
	}
}

// await has done called at the next pong. It reports whether nobody else was waiting.
func (m *meter) await(robot string, done func(rosrobot.RoundTrip)) (isFirst bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	isFirst = m.waiting == nil
	if isFirst {
		m.waiting = map[string]func(rosrobot.RoundTrip){}
	}
	m.waiting[robot] = done
	return isFirst
}

func (m *meter) latestTrip() rosrobot.RoundTrip {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.latest
}

func (s *Source) portOf(robot string) *port {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ports[robot]
}

// Ping measures the link to a robot's bridge. Requests to the robot's Player server do not, because
// they are answered in this process. done replaces the robot's earlier one, must not block, and is not
// called if the connection ends first.
func (s *Source) Ping(robot string, done func(rosrobot.RoundTrip)) {
	p := s.portOf(robot)
	if p == nil {
		return
	}
	conn := p.link.conn
	isFirst := conn.meter.await(robot, func(trip rosrobot.RoundTrip) {
		_, trip.RelaysClock = conn.Time()
		trip.Simulated = trip.RelaysClock || p.hasOtherClock()
		done(trip)
	})
	if isFirst {
		conn.pingSoon()
	}
}

// LatestRoundTrip returns the latest measurement of the link to a robot's bridge, without Simulated.
// It is zero while the robot is away.
func (s *Source) LatestRoundTrip(robot string) rosrobot.RoundTrip {
	if p := s.portOf(robot); p != nil {
		return p.link.conn.meter.latestTrip()
	}
	return rosrobot.RoundTrip{}
}

package fairness

import (
	"time"

	"callboard/subscribe"
)

// Queue is a place where readings wait for matching: a connection, the ticks, or all CPUs.
// The zero value has one server.
type Queue struct {
	servers int

	span         stretch // of all matching, whoever causes it
	meteredUntil time.Duration

	work          stretch       // of the clients' measured work
	lateness      time.Duration // work that was done beyond the tolerance; see patience
	lateAt        time.Duration // when lateness was updated
	stretchNumber uint64        // counts the stretches of work
	accounts      map[subscribe.Key]*account
	halvedAt      time.Duration
}

// account is a client's recent cost at a queue. Its durations halve each second.
type account struct {
	cost    time.Duration
	longest time.Duration // of its laps, as far as they were believed

	blame         time.Duration // its cost within one stretch
	stretchNumber uint64
}

// stretch is the work that a queue has done without a real break. A reading that came at its
// beginning may have waited that long.
type stretch struct {
	length    time.Duration
	busyUntil time.Duration
}

// restFactor is how much work a unit of idle time makes up for. A stretch grows while a queue is
// more than 80 % busy.
const restFactor = 4

// maxOtherWork is the longest pause in matching that is no rest while the CPUs are contended.
const maxOtherWork = 10 * time.Millisecond

// extend takes a time for which one of some servers was busy, and the work that it did.
func (s *stretch) extend(from, to, work time.Duration, servers int, contended bool) {
	share := time.Duration(max(servers, 1))
	idle := max(0, from-s.busyUntil)
	if contended && idle < maxOtherWork {
		idle = 0
	}
	s.length = max(0, s.length-restFactor*idle) + work/share
	s.busyUntil = min(max(s.busyUntil, from)+(to-from)/share, max(s.busyUntil, to))
}

// observe takes a span of matching, and starts the metering if readings may be waiting.
func (q *Queue) observe(from, to time.Duration, contended bool) {
	q.span.extend(from, to, to-from, q.servers, contended)
	if q.span.length > Suspicious {
		q.span.length = min(q.span.length, 2*Suspicious) // a long overload must not prolong the metering
		q.meteredUntil = max(q.meteredUntil, to+MeteringAfter(to-from))
	}
}

// MeteringAfter returns how long to meter after a span of matching. That must reach the next reading
// of a slow device, if such spans can take more than the share of the time that may be late.
func MeteringAfter(span time.Duration) time.Duration {
	return min(max(meteringTime, lateShare*span), longestMetering)
}

// believe returns how much of a lap to count. A stall of the process or its thread looks like an
// expensive lap, but does not repeat, so a client's laps may only grow by a factor each time.
func (q *Queue) believe(lap time.Duration, payer subscribe.Key) time.Duration {
	const (
		alwaysBelieved = 250 * time.Microsecond
		growth         = 4
	)
	a := q.account(payer)
	lap = min(lap, max(alwaysBelieved, growth*a.longest))
	a.longest = max(a.longest, lap)
	return lap
}

func (q *Queue) account(key subscribe.Key) *account {
	a := q.accounts[key]
	if a == nil {
		if q.accounts == nil {
			q.accounts = map[subscribe.Key]*account{}
		}
		a = new(account)
		q.accounts[key] = a
	}
	return a
}

// age halves the accounts for each second that has passed, and drops the empty ones.
func (q *Queue) age(now time.Duration) {
	seconds := (now - q.halvedAt) / time.Second
	if seconds <= 0 {
		return
	}
	q.halvedAt += seconds * time.Second
	for key, a := range q.accounts {
		a.cost >>= seconds
		a.longest >>= seconds
		a.blame >>= seconds
		if a.cost < time.Microsecond {
			delete(q.accounts, key)
		}
	}
}

// charge takes a busy time and the work in it that is believed. It reports whether that was late.
func (q *Queue) charge(w Work, work, tolerance time.Duration, contended bool) (late bool) {
	q.work.extend(w.From, w.To, work, q.servers, contended)
	added := work / time.Duration(max(q.servers, 1))
	if q.work.length <= added {
		q.stretchNumber++
	}
	for _, key := range w.Payers {
		q.account(key).add(work/time.Duration(len(w.Payers)), q.stretchNumber)
	}
	excess := max(0, min(q.work.length-tolerance, added))
	q.lateness = max(0, q.lateness-max(0, w.To-q.lateAt)/lateShare) + excess
	q.lateAt = max(q.lateAt, w.To)
	return excess > 0
}

func (a *account) add(work time.Duration, stretchNumber uint64) {
	if a.stretchNumber != stretchNumber {
		a.stretchNumber = stretchNumber
		a.blame = 0
	}
	a.blame += work
	a.cost += work
}

// costliest returns the client with the most work in this stretch, apart from some, and its recent
// cost. Earlier work would count against a client that has long fitted, instead of a new one.
func (q *Queue) costliest(except func(subscribe.Key) bool) (key subscribe.Key, cost time.Duration) {
	var most time.Duration
	for k, a := range q.accounts {
		if a.stretchNumber == q.stretchNumber && (a.blame > most || a.blame == most && k > key) && !except(k) {
			key = k
			most = a.blame
			cost = a.cost
		}
	}
	return key, cost
}

// forgive forgets the lateness, which a client has paid for.
func (q *Queue) forgive() {
	q.work.length = 0
	q.lateness = 0
}

// Package fairness decides whose tests to skip when matching falls behind. It is pure: all times are
// passed in, on one monotonic clock. See DESIGN.md.
package fairness

import (
	"slices"
	"time"

	"callboard/internal/sorting"
	"callboard/subscribe"
)

// When matching is measured.
const (
	Suspicious      = 20 * time.Millisecond // a stretch of matching that starts the metering; a fleet's ordinary burst is shorter
	meteringTime    = 2 * time.Second       // for which that lasts at least
	longestMetering = 2 * time.Minute
)

// When a client is skipped.
const (
	lateShare = 100                   // one part in so many of the time may be late
	patience  = 50 * time.Millisecond // lateness that a queue may gather
	cheap     = 10 * time.Millisecond // a client with a lower cost is never skipped: under 1 % of a CPU

	// StallGap is the pause in a connection's readings after which they may come all at once.
	StallGap    = 500 * time.Millisecond
	maxExcuse   = 500 * time.Millisecond // of further patience after such a pause
	skipExcuse  = 250 * time.Millisecond // likewise after a skip, for the backlog that the client has left
	excuseTime  = 2 * time.Second        // within which it must be used
	excuseEvery = 10 * time.Second
)

// How long it is skipped.
const (
	firstSkip   = time.Second
	longestSkip = 16 * time.Second
	probation   = 5 * time.Second // after a skip, during which there is no patience with the client
)

// The longest stretches of work that are not late.
const (
	sharedTolerance = 100 * time.Millisecond // the period of most devices, so that a load that keeps up with them is not late
	aloneTolerance  = 500 * time.Millisecond // while nobody else waits
	retryTolerance  = 15 * time.Millisecond  // see penalty.isQuickRetry
)

// Audience says where other clients or rules wait for the readings that a client's tests delay.
type Audience struct {
	AtQueue  bool // at the work's own queue
	Anywhere bool // they may only need a CPU
}

func tolerance(othersWait bool) time.Duration {
	if othersWait {
		return sharedTolerance
	}
	return aloneTolerance
}

// Work is a time for which one goroutine was matching.
type Work struct {
	From, To time.Duration
	// Lap is the length of the lap that has ended at To, and Earlier the sum of the short laps before it
	// that have not been charged. Payers share both. Without payers, nobody is charged.
	Lap, Earlier time.Duration
	Payers       []subscribe.Key
}

// Skip is the decision to skip a client.
type Skip struct {
	Key    subscribe.Key
	Length time.Duration
	Again  bool // the client has only just resumed
}

// Policy follows the queues of one broker. Calls must not overlap.
type Policy struct {
	cpus        Queue
	isContended bool
	usage       Usage // the last sample
	shortage    shortage
	skipped     []subscribe.Key // sorted; immutable
	penalties   map[subscribe.Key]*penalty

	excuse    time.Duration
	excusedAt time.Duration
}

// penalty is a client's latest skip. It is kept until the probation ends.
type penalty struct {
	from, until time.Duration
	// isQuickRetry says that the client has not fitted twice, and that its next attempt ends at
	// retryTolerance. After the longest skip or a change of its subscriptions, it gets a full one.
	isQuickRetry bool
}

// New returns the policy of a process that runs on some CPUs.
func New(cpus int) *Policy {
	return &Policy{cpus: Queue{servers: cpus}, penalties: map[subscribe.Key]*penalty{}, excusedAt: -excuseEvery}
}

// Skipped returns the clients that are skipped, sorted. The slice never changes.
func (p *Policy) Skipped() []subscribe.Key { return p.skipped }

// MeteredUntil returns until when the work at all queues is to be measured by client.
func (p *Policy) MeteredUntil() time.Duration { return p.cpus.meteredUntil }

// MeteredUntil returns until when the work at this queue is to be measured by client.
func (q *Queue) MeteredUntil() time.Duration { return q.meteredUntil }

// Observe takes the whole span of a reading's or tick's matching, metered or not.
func (p *Policy) Observe(q *Queue, from, to time.Duration) {
	q.observe(from, to, false)
	p.cpus.observe(from, to, p.isContended)
}

// SetRunnable takes the number of goroutines that wait for a CPU. While many do, matching is behind
// even if other work leaves it only a part of the CPUs.
func (p *Policy) SetRunnable(goroutines int) {
	p.isContended = goroutines > 2*p.cpus.servers
	if goroutines == 0 { // the broker has caught up
		p.shortage = shortage{}
	}
}

// Stalled takes a pause of at least StallGap in a connection's readings. Catching up on them is no
// client's fault, unless late work has caused the pause.
func (p *Policy) Stalled(now, gap time.Duration) {
	wasBehind := p.cpus.lateness > 0 && now-p.cpus.lateAt < gap
	if !wasBehind && now-p.excusedAt >= excuseEvery {
		p.excuse = min(gap/4, maxExcuse)
		p.excusedAt = now
	}
}

// Changed takes a change of a client's subscriptions. They may be expensive now, or cheap.
func (p *Policy) Changed(now time.Duration, key subscribe.Key) {
	p.meterUntil(now + meteringTime)
	if p.isSkipped(key) {
		latest := p.penalties[key]
		latest.until = min(latest.until, max(now, latest.from+firstSkip))
	}
	if latest := p.penalties[key]; latest != nil {
		latest.isQuickRetry = false
	}
}

// Added takes further subscriptions of a client. Its skip goes on, because it cannot be cheaper now.
func (p *Policy) Added(now time.Duration) { p.meterUntil(now + meteringTime) }

func (p *Policy) meterUntil(end time.Duration) { p.cpus.meteredUntil = max(p.cpus.meteredUntil, end) }

func (p *Policy) isSkipped(key subscribe.Key) bool { return slices.Contains(p.skipped, key) }

// Charge takes metered work at a queue, and reports whether a client is skipped for it.
func (p *Policy) Charge(q *Queue, w Work, audience Audience) (Skip, bool) {
	q.age(w.To)
	p.cpus.age(w.To)
	var work time.Duration
	if len(w.Payers) > 0 && !p.isSkipped(w.Payers[0]) { // a session may not know of a skip yet
		work = w.Earlier + q.believe(w.Lap, w.Payers[0])
	}
	p.shortage.charge(w.Payers, work)
	othersNeedCPU := audience.Anywhere && p.isContended
	isLate := q.charge(w, work, tolerance(audience.AtQueue), false)
	areCPUsLate := p.cpus.charge(w, work, tolerance(othersNeedCPU), p.isContended)
	var key subscribe.Key
	found := false
	if isLate {
		key, found = p.culprit(q, w.To)
	}
	if areCPUsLate && !found {
		key, found = p.culprit(&p.cpus, w.To)
	}
	if audience.AtQueue && !found {
		key, found = p.failedRetry(q)
	}
	if othersNeedCPU && !found {
		key, found = p.failedRetry(&p.cpus)
	}
	if !found {
		return Skip{}, false
	}
	q.forgive()
	return p.skip(key, w.To), true
}

// culprit returns the client that pays for a queue's late work, if any does.
func (p *Policy) culprit(q *Queue, now time.Duration) (subscribe.Key, bool) {
	if now-p.excusedAt < excuseTime {
		excused := min(q.lateness, p.excuse)
		q.lateness -= excused
		p.excuse -= excused
	}
	isPatient := q.lateness <= patience
	if isPatient && !p.hasProbation() {
		return 0, false
	}
	key, cost := q.costliest(p.isSkipped)
	return key, cost >= cheap && (!isPatient || p.penalties[key] != nil)
}

// failedRetry returns the client whose quick retry keeps others waiting at a queue, if there is one.
func (p *Policy) failedRetry(q *Queue) (subscribe.Key, bool) {
	if q.work.length <= retryTolerance || !p.hasProbation() {
		return 0, false
	}
	key, cost := q.costliest(p.isSkipped)
	latest := p.penalties[key]
	return key, cost >= cheap && latest != nil && latest.isQuickRetry
}

func (p *Policy) hasProbation() bool { return len(p.penalties) > len(p.skipped) }

func (p *Policy) skip(key subscribe.Key, now time.Duration) Skip {
	p.cpus.forgive()
	p.shortage = shortage{}
	p.excuse = skipExcuse
	p.excusedAt = now
	skip := Skip{Key: key, Length: firstSkip}
	if last := p.penalties[key]; last != nil {
		skip.Again = true
		skip.Length = min(2*(last.until-last.from), longestSkip)
	}
	p.penalties[key] = &penalty{from: now, until: now + skip.Length, isQuickRetry: skip.Again && skip.Length < longestSkip}
	p.skipped = sorting.Sorted(slices.Values(append(slices.Clone(p.skipped), key)))
	return skip
}

// Advance lets time pass. It returns the clients that resume now, and those whose probation has ended.
func (p *Policy) Advance(now time.Duration) (resumed, cleared []subscribe.Key) {
	for key, latest := range p.penalties {
		switch isSkipped := p.isSkipped(key); {
		case isSkipped && now >= latest.until:
			resumed = append(resumed, key)
		case !isSkipped && now >= latest.until+probation:
			cleared = append(cleared, key)
			delete(p.penalties, key)
		}
	}
	if len(resumed) > 0 {
		p.skipped = slices.DeleteFunc(slices.Clone(p.skipped), func(key subscribe.Key) bool { return slices.Contains(resumed, key) })
		p.meterUntil(now + probation)
	}
	slices.Sort(resumed)
	slices.Sort(cleared)
	return resumed, cleared
}

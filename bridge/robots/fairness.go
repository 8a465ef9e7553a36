package robots

import (
	"runtime"
	"runtime/metrics"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/robots/fairness"
	"callboard/internal/concurrent"
	"callboard/subscribe"
)

// fairShares runs the policy that skips the costliest client when matching falls behind.
type fairShares struct {
	owner *Robots
	began time.Time

	skipped      concurrent.Pointer[[]subscribe.Key] // the policy's
	meteredUntil atomic.Int64                        // likewise
	cpuUntil     atomic.Int64                        // up to which metered work is limited to its thread's CPU time

	mu     sync.Mutex // guards the policy and all its queues
	policy *fairness.Policy
	ticks  lane

	runnable  [1]metrics.Sample
	sampledAt time.Duration
	usage     usageMeter
}

// lane is a queue of the policy, for work that is done one piece after another.
type lane struct {
	queue        fairness.Queue
	meteredUntil atomic.Int64 // the queue's
}

func newFairness(owner *Robots) *fairShares {
	f := &fairShares{owner: owner, began: time.Now(), policy: fairness.New(runtime.GOMAXPROCS(0))}
	f.skipped.Store(new([]subscribe.Key))
	f.runnable[0].Name = "/sched/goroutines/runnable:goroutines"
	return f
}

func (f *fairShares) now() time.Duration { return time.Since(f.began) }

// measureCPUUntil extends cpuUntil.
func (f *fairShares) measureCPUUntil(end time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cpuUntil.Store(max(f.cpuUntil.Load(), int64(end)))
}

// Installing is called before the subscriptions of a key change. They may be cheaper if one ends or is replaced.
func (r *Robots) Installing(key subscribe.Key, mayBeCheaper bool) {
	f := r.fairness
	f.mu.Lock()
	defer f.mu.Unlock()
	if mayBeCheaper {
		f.policy.Changed(f.now(), key)
	} else {
		f.policy.Added(f.now())
	}
	f.publish()
}

// publish lets the sessions see the policy's decisions. It requires mu.
func (f *fairShares) publish() {
	if until := int64(f.policy.MeteredUntil()); until != f.meteredUntil.Load() {
		f.meteredUntil.Store(until)
	}
	if !slices.Equal(f.policy.Skipped(), *f.skipped.Load()) {
		f.skipped.Store(new(f.policy.Skipped()))
	}
}

// sampleRunnable gives the policy the length of the scheduler's queue, once in an interval. It requires mu.
func (f *fairShares) sampleRunnable(now, interval time.Duration) {
	if now-f.sampledAt >= interval {
		f.sampledAt = now
		metrics.Read(f.runnable[:])
		f.policy.SetRunnable(int(f.runnable[0].Value.Uint64()))
	}
}

// advance resumes the clients whose skip is over.
func (f *fairShares) advance() {
	f.mu.Lock()
	defer f.mu.Unlock()
	resumed, cleared := f.policy.Advance(f.now())
	f.publish()
	for _, key := range resumed {
		f.owner.config.Skipping(fairness.Event{Key: key, State: fairness.Ended})
	}
	for _, key := range cleared {
		f.owner.config.Skipping(fairness.Event{Key: key, State: fairness.Cleared})
	}
}

func (f *fairShares) observe(l *lane, from, to time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sampleRunnable(to, fairness.Suspicious/2)
	f.policy.Observe(&l.queue, from, to)
	l.meteredUntil.Store(int64(l.queue.MeteredUntil()))
	f.publish()
}

func (f *fairShares) stalled(now, gap time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.policy.Stalled(now, gap)
}

func (f *fairShares) charge(l *lane, w fairness.Work, isShared bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sampleRunnable(w.To, 2*time.Millisecond)
	hasOtherClients := f.owner.config.Matcher.Keys()-len(f.policy.Skipped()) > 1
	hasRules := len(f.owner.rulebook.Load().rules) > 0
	audience := fairness.Audience{Anywhere: hasOtherClients || hasRules}
	audience.AtQueue = audience.Anywhere && isShared
	skip, isSkipped := f.policy.Charge(&l.queue, w, audience)
	if !isSkipped && w.To-f.usage.readAt >= fairness.UsageInterval {
		f.usage.readAt = w.To
		skip, isSkipped = f.policy.Sample(w.To, f.usage.read(), audience)
	}
	if isSkipped {
		f.owner.config.Skipping(fairness.Event{Key: skip.Key, State: fairness.Begun, Length: skip.Length, Again: skip.Again, Robots: f.owner.skippableRobots()})
		f.publish()
	}
}

// skippableRobots lists the robots whose readings come, and cannot wait.
func (r *Robots) skippableRobots() (names []string) {
	all := r.now()
	for _, name := range all.names {
		if s := all.byName[name].session; !s.waits.Load() && all.byName[name].isUp() {
			names = append(names, name)
		}
	}
	return names
}

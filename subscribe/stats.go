package subscribe

import (
	"slices"
	"sync/atomic"

	"callboard/internal/concurrent"
	"callboard/player"
	"callboard/subscribe/view"
)

// Stats are a session's counts since it was made.
type Stats struct {
	Readings uint64            // readings tested (one scan is one)
	Matched  uint64            // of them, those that something matched
	Failures uint64            // expressions that failed while they ran
	Skipped  map[string]uint64 // messages that gave no reading, by reason
}

// counts are kept plain by the session's goroutine and published at the end
// of each call.
type counts struct {
	readings, matched, failures uint64
	err                         error // the last failure
}

// status is what other goroutines may read of a session.
type status struct {
	devices concurrent.Pointer[[]player.Addr]
	have    atomic.Uint32 // view.Kinds that have a reading
	source  atomic.Uint32 // the player.PoseSource plus 1; 0: none
	counts  [3 + view.NumReasons]atomic.Uint64
}

func (st *status) know(a player.Addr) {
	if old := *st.devices.Load(); !slices.Contains(old, a) {
		addrs := append(slices.Clone(old), a)
		st.devices.Store(&addrs)
	}
}

// publishSource updates what PoseSource returns.
func (st *status) publishSource(robot *view.Robot) {
	var n uint32
	if source, ok := robot.PoseSource(); ok {
		n = uint32(source) + 1
	}
	if st.source.Load() != n {
		st.source.Store(n)
	}
}

// count publishes the counts that have changed.
func (st *status) count(c *counts, robot *view.Robot) {
	publish := func(i int, n uint64) {
		if st.counts[i].Load() != n {
			st.counts[i].Store(n)
		}
	}
	publish(0, c.readings)
	publish(1, c.matched)
	publish(2, c.failures)
	for r := range view.NumReasons {
		publish(3+r, robot.Skipped(view.Reason(r)))
	}
}

// Stats counts what a session did, for metrics. Safe for concurrent use.
func (s *Session) Stats() Stats {
	p := &s.status.counts
	out := Stats{Readings: p[0].Load(), Matched: p[1].Load(), Failures: p[2].Load(), Skipped: map[string]uint64{}}
	for r := range view.NumReasons {
		if n := p[3+r].Load(); n > 0 {
			out.Skipped[view.Reason(r).String()] = n
		}
	}
	return out
}

package proximity

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

const (
	maxDoubt        = 2500 * time.Millisecond // that a new robot's reports are held back
	maxDoubtOffline = 12_000_000              // the same in µs of recorded arrival time
	maxHeld         = 1 << 17                 // reports

	// How long, in µs, two clocks must be seen to differ before one is shifted.
	proofNew     = 100_000
	proofRunning = 1_000_000
)

// aligner finds the shifts that bring separate clocks onto the stage's time. See DESIGN.md.
// Times of type int64 are in µs.
type aligner struct {
	on        bool
	tolerance int64 // clocks that differ by less count as one
	grain     int64 // shifts are multiples of it

	last      *member // sent the latest timed pose, and is not in doubt
	simulated *member // the same for any pose whose timestamp is not Unix time
	live      int     // robots that are up and not replayed
	reference *member // has the median clock; nil if none runs in real time
	chosen    int64   // the arrival time at which it was chosen

	doubted []*member // new robots whose shift is not known yet
	held    []heldReport
	running bool // the first reports have been passed on

	leader  *member    // without arrival times: has the latest timestamp
	strands [][2]int64 // the distance behind it, and the shift, of clocks that disagree
}

// alignment is a robot's part of the aligner's state.
type alignment struct {
	clock
	shift   int64 // added to its timestamps
	initial int64 // the shift of reports that were held before it was decided
	decided bool
	doubted bool
	live    bool

	isDelayed bool // see Report.Delayed
	// isMisaligned is set if clocks were shifted during that delay, so that its old poses pass for new ones.
	isMisaligned bool

	doubtedAt    time.Duration
	doubtedSince int64 // arrival time

	latest  int64    // the timestamp of its latest pose
	trailed [2]int64 // its own and the leader's when it began to trail the leader
	trails  int      // poses since then
}

type heldReport struct {
	Report
	member  *member
	now     time.Duration
	shift   int64
	decided bool
}

func newAligner(c Config) aligner {
	return aligner{
		on:        !c.Arrival && !c.Reading,
		tolerance: tolerance(c.Lateness),
		grain:     min(c.Tick, 100*time.Millisecond).Microseconds(),
	}
}

// tolerance is a little below lateness, so that a robot that is not shifted is not late.
func tolerance(lateness time.Duration) int64 {
	return min(max(lateness*4/5, 200*time.Millisecond), time.Second).Microseconds()
}

// round returns the multiple of the grain that is nearest to a shift.
func (a *aligner) round(shift int64) int64 {
	if shift < 0 {
		return -a.round(-shift)
	}
	return (shift + a.grain/2) / a.grain * a.grain
}

// stageLag returns a robot's lag after its shift.
func (m *member) stageLag() int64 { return m.lag - m.shift }

// align takes a report, and passes it on unless its shift or another robot's is in doubt.
func (s *Stage) align(m *member, r *Report, now time.Duration) {
	a := &s.aligner
	switch r.Kind {
	case Moved:
		s.observe(m, r, now)
		fallthrough
	case Standing:
		if m.latest = r.Time; r.Time < unixTimes && !m.doubted {
			a.simulated = m
		}
	case Gone:
		a.leave(m)
	}
	if a.running && len(a.held) == 0 && !m.doubted || a.running && !s.offline && !m.doubted && !m.waits {
		s.pass(m, r, m.shift, now)
		return
	}
	m.waits = true
	a.held = append(a.held, heldReport{*r, m, now, m.shift, m.decided})
	if len(a.held) >= maxHeld {
		s.release(now, true)
	}
}

// leave forgets a robot's clock. Its shift remains as the first guess for its return.
func (a *aligner) leave(m *member) {
	if m.doubted {
		a.conclude(m)
	}
	for _, role := range []**member{&a.last, &a.simulated, &a.reference, &a.leader} {
		if *role == m {
			*role = nil
		}
	}
	if m.live {
		a.live--
	}
	m.live, m.clock = false, clock{}
}

// observe learns from a new pose.
func (s *Stage) observe(m *member, r *Report, now time.Duration) {
	a, arrived := &s.aligner, r.Arrived
	if !r.Replayed && !m.live {
		m.live = true
		a.live++
	}
	recorded := r.Replayed && a.live == 0 && abs(r.Lag) < maxTime // those times mean nothing beside a live robot
	if recorded {
		arrived = r.Time + r.Lag
	}
	if s.offline && (recorded && r.Lag == 0 || !recorded && arrived == 0) {
		s.compareOrder(m, r.Time)
	}
	if !recorded && arrived == 0 {
		return
	}
	m.isDelayed = r.Delayed
	first := !m.timed
	closed := m.observe(r.Time, arrived)
	switch {
	case !closed && !m.doubted && (a.simulated == nil || m.stamp < unixTimes): // the usual case
	case a.follow(m, first):
	case first && a.differs(m):
		m.doubted, m.decided, m.doubtedAt, m.doubtedSince = true, m.decided && m.waits, now, arrived
		a.doubted = append(a.doubted, m)
	case first, m.doubted && (m.fast || !a.differs(m)):
		a.decide(m, m.shift)
	case closed:
		s.review(m)
	}
	if !m.doubted {
		a.last = m
	}
}

// differs reports whether a new robot's latest pose suggests a clock of its own.
func (a *aligner) differs(m *member) bool {
	o := a.last
	if o == nil || o == m || o.fast {
		return false
	}
	ahead := m.stamp + m.shift - o.stamp - o.shift
	return abs(ahead) > a.tolerance && abs(ahead-(m.arrived-o.arrived)) > a.tolerance
}

// follow places a robot with Unix time beside one whose clock began at 0. Those never share a
// clock, so that needs no proof. It keeps up with a simulation that runs fast.
func (a *aligner) follow(m *member, first bool) bool {
	o := a.simulated
	if m.stamp < unixTimes || o == nil || o == m || o.timed && abs(o.arrived-m.arrived) > maxDoubtOffline {
		return false
	}
	behind := o.latest + o.shift - m.stamp - m.shift
	if o.steady() {
		behind = m.arrived - o.stageLag() - m.stamp - m.shift
	}
	if first && abs(behind) > a.tolerance || behind > a.tolerance && !o.steady() {
		a.decide(m, m.shift+a.round(behind))
		return true
	}
	return false
}

// review shifts the clocks that have been seen to differ from the reference, after m has closed a bucket.
func (s *Stage) review(m *member) {
	a := &s.aligner
	if !m.steady() {
		return
	}
	ref := a.reference
	agrees := ref != nil && ref.current(m.arrived) && abs(m.stageLag()-ref.stageLag()) <= a.tolerance
	if agrees && !m.isDelayed {
		m.isMisaligned = false
	}
	if agrees && len(a.doubted) == 0 {
		return
	}
	if !agrees && abs(m.arrived-a.chosen) >= bucketSpan || ref == nil && !m.doubted {
		s.chooseReference(m.arrived)
	}
	if ref = a.reference; ref == nil {
		return
	}
	if !m.doubted && m.overlap(&ref.clock) >= proofRunning && abs(m.stageLag()-ref.stageLag()) > a.tolerance {
		a.decide(m, a.shiftTo(ref, m))
		for _, o := range s.members {
			o.isMisaligned = o.isMisaligned || o.isDelayed
		}
	}
	check := []*member{m}
	if m == ref {
		check = slices.Clone(a.doubted)
	}
	for _, o := range check {
		if o.doubted && o.overlap(&ref.clock) >= proofNew {
			a.decide(o, a.shiftTo(ref, o))
		}
	}
	if s.offline {
		for len(a.doubted) > 0 && m.arrived-a.doubted[0].doubtedSince > maxDoubtOffline {
			a.conclude(a.doubted[0])
		}
	}
}

// shiftTo returns the shift that aligns m with ref. Robots on one clock get the same.
func (a *aligner) shiftTo(ref, m *member) int64 {
	if abs(m.lag-ref.lag) <= a.tolerance {
		return ref.shift
	}
	return ref.shift + a.round(m.lag-ref.lag)
}

// chooseReference picks the median of the clocks that run in real time, so that a minority adapts.
func (s *Stage) chooseReference(arrived int64) {
	var all []*member
	for _, m := range s.members {
		if m.current(arrived) && !m.doubted {
			all = append(all, m)
		}
	}
	slices.SortFunc(all, func(a, b *member) int {
		return cmp.Or(cmp.Compare(a.stageLag(), b.stageLag()), strings.Compare(a.name, b.name))
	})
	if s.aligner.reference, s.aligner.chosen = nil, arrived; len(all) > 0 {
		s.aligner.reference = all[(len(all)-1)/2]
	}
}

// decide sets a robot's shift.
func (a *aligner) decide(m *member, shift int64) {
	if m.shift = min(max(shift, -maxTime), maxTime); !m.decided {
		m.initial, m.decided = m.shift, true
	}
	if m.doubted {
		m.doubted = false
		a.doubted = slices.DeleteFunc(a.doubted, func(o *member) bool { return o == m })
	}
}

// conclude decides on a robot that has reported too seldom to show that it runs in real time.
func (a *aligner) conclude(m *member) {
	if ref := a.reference; ref != nil && ref.steady() && ref.since-bucketSpan <= m.arrived && m.arrived <= ref.arrived+ref.span {
		a.decide(m, a.shiftTo(ref, m))
		return
	}
	a.decide(m, m.shift)
}

// compareOrder finds clocks that disagree in input without arrival times: one robot's poses keep
// coming between much later ones of another. Nothing can align them, so it gets a timeline of its own.
func (s *Stage) compareOrder(m *member, stamp int64) {
	const (
		distance = 1_000_000 // µs behind the leader
		proof    = 2_000_000 // µs for which that must last
		apart    = 1e16      // µs between the shifts
		strands  = 64
	)
	a := &s.aligner
	if a.leader == nil || stamp >= a.leader.latest {
		a.leader = m
	}
	behind := a.leader.latest - stamp
	if a.leader == m || behind <= distance || m.decided {
		m.trails = 0
		return
	}
	if m.trails++; m.trails == 1 || stamp < m.trailed[0] {
		m.trailed = [2]int64{stamp, a.leader.latest}
	}
	own, leader := stamp-m.trailed[0], a.leader.latest-m.trailed[1]
	if m.trails < 3 || own < proof || abs(own-leader) > own/2 {
		return
	}
	i := slices.IndexFunc(a.strands, func(strand [2]int64) bool { return abs(strand[0]-behind) <= distance })
	if i < 0 {
		i, a.strands = len(a.strands), append(a.strands, [2]int64{behind, s.config.Floor(int64(len(a.strands)%strands+1) * apart)})
	}
	a.decide(m, a.strands[i][1])
	s.stats.Unaligned = cmp.Or(s.stats.Unaligned, m.name)
}

// release passes on the held reports whose shifts are known, or all of them if forced.
// It returns when to call it again.
func (s *Stage) release(now time.Duration, force bool) time.Duration {
	a, due := &s.aligner, noDeadline
	for len(a.doubted) > 0 {
		m := a.doubted[0]
		if due = m.doubtedAt + maxDoubt; now < due && !force {
			break
		}
		a.conclude(m)
		due = noDeadline
	}
	if len(a.held) == 0 {
		return due
	}
	if start := a.held[0].now + s.gather; !a.running && now < start && !force {
		return start
	}
	if len(a.doubted) > 0 && (s.offline || !a.running) { // once ticks run live, they wait for no newcomer
		return due
	}
	newest := Never
	for _, h := range a.held {
		if h.Kind <= Standing && h.member.initial == 0 && (a.simulated == nil || h.Time < unixTimes) {
			newest = max(newest, h.Time)
		}
	}
	a.running = true
	a.held = slices.DeleteFunc(a.held, func(h heldReport) bool {
		m := h.member
		if m.waits = m.doubted; m.doubted {
			return false
		}
		if !h.decided {
			h.shift = m.initial
		}
		// A robot that has been parked for long is there now, whatever its clock.
		if h.Kind == Standing && h.Parked && s.config.Adaptive && !m.decided && newest != Never && abs(newest-h.Time) > s.horizon {
			h.shift = a.round(newest - h.Time)
		}
		s.pass(m, &h.Report, h.shift, h.now)
		return true
	})
	if len(a.held) == 0 {
		a.held = nil
	}
	return due
}

// Resume restores the robots and shifts of a frame of another stage, so that this one continues its ticks.
// It returns the timestamp after which it needs the robots' reports. If the other stage's frame is
// not known, f is nil and the result is Never. Either way, no robot counts as new until a tick has closed.
func (s *Stage) Resume(f *Frame) (after int64) {
	s.isResuming = true
	if f == nil {
		return Never
	}
	s.resumeEvents(f)
	for _, robot := range f.Unplaced {
		if !s.guests.resumePosition(robot) {
			s.member(robot, 0)
		}
	}
	after = f.Time
	for _, p := range f.Poses {
		if s.guests.resumePosition(p.Robot) {
			continue
		}
		s.aligner.decide(s.member(p.Robot, 0), p.Shift)
		after = min(after, f.Time-p.Shift)
	}
	return after
}

// Shift returns what is added to a robot's timestamps, in µs. It reports false while that is in doubt,
// and for a robot that is on no timeline because it ages in real time.
func (s *Stage) Shift(robot string) (int64, bool) {
	if m := s.members[robot]; m != nil {
		return m.shift, !m.doubted
	}
	return 0, s.guests.byName[robot] == nil
}

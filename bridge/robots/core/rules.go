package core

import (
	"math"
	"slices"

	"callboard/bridge/robots/judge"
	"callboard/subscribe/condition"
)

// Times in s.
const (
	blindFor         = 1 // blindness must last so long to be an event
	latchReplication = 1 // an active broker may take so long to pass a latch on to its standby
)

// ruleSet turns the states of one robot's rules into limits, latches and events.
type ruleSet struct {
	rules   []judge.Rule
	monitor *judge.Monitor
	records []record // by rule
	standby bool

	latchesOnTicks bool // frames can latch the robot while it is away

	ready     Ready
	limits    []Limit // as last put out
	outdated  bool    // those may differ from the records
	unlimited bool    // no limit applies, so readings need not visit the records
	sighted   bool    // no rule is blind, or reported as blind
	deadline  float64 // s; the odometry of all pausing limits is current until then
}

// record is the past of one rule on the robot.
type record struct {
	Status
	restraint Restraint
	identity  string // caches storedIdentity

	holds            bool    // by its readings, whatever a preview says
	heldSince        float64 // s, while State holds
	isInherited      bool    // State holds only because it did at an earlier broker
	roseAt           float64 // s; of a latching rule
	sightChangedAt   float64 // s, when it last became blind or ceased to be
	reportedLack     condition.Lack
	reportedExceeded bool

	firstSighted *judge.State // its first state that was not blind
	preview      *preview     // nil unless State is a twin's
}

// adopt starts from a monitor's states. A rule keeps its past while it keeps its name.
func (s *ruleSet) adopt(rules []judge.Rule, monitor *judge.Monitor, now float64) {
	records := make([]record, len(rules))
	for i := range records {
		if old := slices.IndexFunc(s.rules, func(r judge.Rule) bool { return r.Name == rules[i].Name }); old >= 0 {
			records[i] = s.records[old]
		}
	}
	s.rules = rules
	s.monitor = monitor
	s.records = records
	s.latchesOnTicks = monitor != nil && judge.LatchesOnTicks(monitor)
	for i := range records {
		r := &records[i]
		state, selected := monitor.State(i)
		if state != r.State || r.History == nil {
			r.Since = now
			r.sightChangedAt = now
		}
		r.Rule = i
		r.identity = ""
		r.selected = selected
		r.isInherited = r.isInherited && state.Holds
		r.holds = state.Holds && !r.isInherited
		r.setState(state)
		s.reviewLatch(i, now)
	}
	s.outdated = true
	s.unlimited = false
	s.sighted = false
}

func (s *ruleSet) emit(kind EventKind, rule int, at float64) {
	if kind == Changed || !s.standby {
		s.ready.Events = append(s.ready.Events, Event{Kind: kind, Rule: rule, State: s.records[rule].State, At: at})
	}
}

// change takes a rule's new state from the monitor.
func (s *ruleSet) change(i int, state judge.State, at float64) {
	r := &s.records[i]
	if r.isInherited && state.Holds && !state.Proven() {
		s.enter(i, state, at)
		return
	}
	rose := state.Holds && !r.holds
	r.holds = state.Holds
	if r.preview != nil && state.Blind() {
		r.preview.actual = state
		return
	}
	r.preview = nil
	s.enter(i, state, at)
	if rose && r.isInherited {
		r.Since = min(at, r.heldSince)
	} else if rose {
		r.heldSince = at
	}
	r.isInherited = false
	if rose && !s.standby {
		r.Count++
		s.emit(Rose, i, at)
	}
}

// enter makes a state the one that the robot obeys.
func (s *ruleSet) enter(i int, state judge.State, at float64) {
	r := &s.records[i]
	if nameOf(state) != r.Name {
		r.Since = at
	}
	if state.Blind() != r.State.Blind() {
		r.sightChangedAt = at
	}
	r.setState(state)
	if r.firstSighted == nil && !state.Blind() {
		r.firstSighted = new(state)
	}
	s.unlimited = false
	s.sighted = s.sighted && !state.Blind()
	s.emit(Changed, i, at)
	s.reviewLatch(i, at)
}

func (s *ruleSet) reviewLatch(i int, at float64) {
	if judge.Latches(s.monitor, i, s.records[i].State) {
		s.latch(i, at)
	}
}

func (s *ruleSet) latch(i int, at float64) {
	if !s.rules[i].Action.Passive {
		s.records[i].roseAt = at
		s.emit(Latched, i, at)
	}
}

// takeOver latches the rules that are true, and those whose rise the active broker may have missed.
func (s *ruleSet) takeOver(followedAt, now float64) {
	s.standby = false
	for i := range s.records {
		r := &s.records[i]
		mayBeMissed := r.roseAt > followedAt-latchReplication
		if s.rules[i].Action.Latch && r.roseAt != 0 && (judge.HasLatched(s.monitor, i) || mayBeMissed) {
			s.emit(Latched, i, now)
		}
	}
}

// restrain works out the limits. All rules have been tested by then, so no goal resumes between two limits.
func (s *ruleSet) restrain(gauges Gauges) {
	if s.unlimited {
		return
	}
	s.unlimited = true
	s.deadline = math.Inf(1)
	for i := range s.records {
		s.restrainBy(i, gauges)
		restraint := &s.records[i].restraint
		s.unlimited = s.unlimited && !restraint.applies
		s.deadline = min(s.deadline, restraint.deadline)
	}
	s.collectLimits()
}

func (s *ruleSet) restrainBy(i int, gauges Gauges) {
	r := &s.records[i]
	if r.preview != nil {
		gauges = r.preview.gauges
	}
	if r.restraint.Update(i, &s.rules[i], r.State, gauges) {
		s.outdated = true
	}
	if s.standby || s.rules[i].Action.Passive {
		return
	}
	if r.restraint.exceeded && !r.reportedExceeded {
		s.emit(Exceeded, i, r.restraint.aboveSince+exceededAfter)
	}
	r.reportedExceeded = r.restraint.exceeded
}

// restrainOverdue is restrain without odometry, for the rules that have just changed or whose odometry has expired.
func (s *ruleSet) restrainOverdue(monitor *judge.Monitor, now float64) {
	for i := range s.records {
		changed := slices.ContainsFunc(s.ready.Events, func(e Event) bool { return e.Rule == i })
		if changed || s.records[i].restraint.deadline < now {
			s.restrainBy(i, withoutOdometry{monitor})
		}
	}
	s.collectLimits()
}

type withoutOdometry struct{ *judge.Monitor }

func (withoutOdometry) Odometry(int) (judge.Odometry, bool) { return judge.Odometry{}, false }

func (s *ruleSet) collectLimits() {
	if !s.outdated {
		return
	}
	s.outdated = false
	var limits []Limit
	for i := range s.records {
		if limit, applies := s.records[i].restraint.Limit(); applies && !s.rules[i].Action.Passive {
			limits = append(limits, limit)
		}
	}
	if !slices.Equal(limits, s.limits) {
		s.limits = limits
		s.ready.Limits = limits
		s.ready.LimitsChanged = true
	}
}

// reviewBlindness reports each cause that has lasted, and its end.
func (s *ruleSet) reviewBlindness(now float64) {
	if s.sighted || s.standby {
		return
	}
	s.sighted = true
	for i := range s.records {
		r := &s.records[i]
		lack := r.State.Lack
		isNews := lack != r.reportedLack && lack.Cause != condition.Away && lack.Cause != condition.Filling
		if isNews && now-r.sightChangedAt >= blindFor {
			r.reportedLack = lack
			kind := Sighted
			if r.State.Blind() {
				kind = Blinded
			}
			s.emit(kind, i, now)
		}
		s.sighted = s.sighted && !r.State.Blind() && r.reportedLack.Cause == ""
	}
}

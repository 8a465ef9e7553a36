package condition

import (
	"math"
	"slices"

	"callboard/subscribe/internal/temporal"
	"callboard/subscribe/view"
)

// A sector is unseen if it has too few valid beams. Its ranges then read as max_range, which says
// nothing. A term on such a sector is open unless the valid returns decide it: its result must be
// another without them, and the same if the invalid beams had hit something.

// unseenCheck is the latest result of ReadsUnseen. Conditions that differ only in thresholds share it.
type unseenCheck struct {
	needs    *[]Need
	stamp    uint64
	isUnseen bool
}

// isForBeams reports whether a need is for valid beams in the present readings, and not in a window's.
func (n *Need) isForBeams() bool { return n.IsScan() && !n.sampled }

// ReadsUnseen reports whether the program reads an unseen sector. The Env must have its readings.
// An index cannot then decide the condition.
func (p *Program) ReadsUnseen(e *Env) bool {
	return p.checksBeams && p.hasUnseenNeed(e)
}

// ReadsUnseen reports whether an argument reads an unseen sector. The operator must be Ready.
func (o *Operator) ReadsUnseen(e *Env) bool {
	return slices.ContainsFunc(o.args, func(p *Program) bool { return p.ReadsUnseen(e) })
}

func (p *Program) hasUnseenNeed(e *Env) bool {
	if e.TrustsBeams {
		return false
	}
	if last := &e.unseenCheck; last.needs == p.reads && last.stamp == e.stamp && e.stamp != 0 {
		return last.isUnseen
	}
	needs := p.Needs()
	isUnseen := false
	for i := 0; i < len(needs) && !isUnseen; i++ {
		isUnseen = e.isUnseen(&needs[i])
	}
	e.unseenCheck = unseenCheck{p.reads, e.stamp, isUnseen}
	return isUnseen
}

func (e *Env) isUnseen(n *Need) bool { return n.isForBeams() && n.IsUnseen(e.stateOf(n)) }

// overlooksUnseen reports whether a single term or number reads an unseen sector without accounting for
// its beams. One that reads laser.invalid accounts for those of the laser.
func (p *Program) overlooksUnseen(e *Env) bool {
	if !p.hasUnseenNeed(e) {
		return false
	}
	countsInvalid := slices.ContainsFunc(p.Needs(), func(n Need) bool { return n.Kind == view.KindLaser && n.Field == "invalid" })
	return !countsInvalid || slices.ContainsFunc(p.Needs(), func(n Need) bool { return n.Kind != view.KindLaser && e.isUnseen(&n) })
}

// dependsOnUnseen reports whether invalid beams leave a term undecided. holds is its result.
func (p *Program) dependsOnUnseen(m *Machine, e *Env, holds bool) bool {
	if !p.overlooksUnseen(e) {
		return false
	}
	x := numberOfTruth(holds)
	ifClear, err := p.sampleAssuming(m, e, view.NoReturns)
	if err != nil || ifClear == x {
		return true
	}
	ifBlocked, err := p.sampleAssuming(m, e, view.BlockedBeams)
	return err != nil || ifBlocked != x
}

// checkUnseenNumber is checkSample for a number that reads an unseen sector. A valid return still
// bounds the extreme of a window, so that one near beam makes `min_over(laser.min, 2) < 1` true.
func (o *Operator) checkUnseenNumber(p *Program, m *Machine, e *Env, x float64) error {
	ifClear, _ := p.sampleAssuming(m, e, view.NoReturns)
	ifBlocked, _ := p.sampleAssuming(m, e, view.BlockedBeams)
	switch {
	case o.Window.Function == temporal.Min && ifBlocked <= x && x < ifClear:
		return temporal.ErrTooHigh
	case o.Window.Function == temporal.Max && ifClear < x && x <= ifBlocked:
		return temporal.ErrTooLow
	}
	return temporal.ErrUnknown
}

// valueIfBlocked returns what an extreme would be with one more sample, in which all ranges are 0.
// If the present readings cannot give that sample, the extreme is infinite. Other operators keep their value.
func (o *Operator) valueIfBlocked(m *Machine, e *Env, value float64) float64 {
	switch o.Window.Function {
	case temporal.Min:
		return min(value, o.blockedSample(m, e, math.Inf(-1)))
	case temporal.Max:
		return max(value, o.blockedSample(m, e, math.Inf(1)))
	}
	return value
}

func (o *Operator) blockedSample(m *Machine, e *Env, fallback float64) float64 {
	p := o.args[0]
	isNested := slices.ContainsFunc(p.Needs(), func(n Need) bool { return n.sampled })
	if isNested || !o.Ready(e) {
		return fallback
	}
	x, err := p.sampleAssuming(m, e, view.AllBlocked)
	if err != nil || math.IsNaN(x) {
		return fallback
	}
	return x
}

// sampleAssuming evaluates the program with assumed ranges in each scan that has an unseen sector.
// AllBlocked applies to every scan. A term is NaN if missing samples could change it with BlockedBeams.
func (p *Program) sampleAssuming(m *Machine, e *Env, a view.Assumption) (float64, error) {
	now := e.State
	prev := e.Prev
	stamp := e.stamp
	hasRanges := a == view.BlockedBeams && p.hasGap(e) && p.past.rangeSteps != nil
	needs := p.Needs()
	for i := range needs {
		if e.isUnseen(&needs[i]) || a == view.AllBlocked && needs[i].isForBeams() {
			e.assume(&needs[i], a)
		}
	}
	e.stamp = 0 // no value of the actual readings is reused
	e.TrustsBeams = true
	x, err := p.sample(m, e)
	if hasRanges && p.resultOverRanges(e) != truthOf(x != 0) {
		x = math.NaN()
	}
	e.TrustsBeams = false
	e.stamp = stamp
	e.State = now
	e.Prev = prev
	return x, err
}

// assume replaces the reading of a need by a copy with the assumed ranges.
func (e *Env) assume(n *Need, a view.Assumption) {
	if e.assumed == nil {
		e.assumed = new(assumedReadings)
	}
	copies := &e.assumed.now
	if n.prev {
		copies = &e.assumed.prev
	}
	copies.Replace(e.stateOf(n), n.Kind, a)
}

// assumedReadings is the memory of Env.assume.
type assumedReadings struct{ now, prev view.Assumed }

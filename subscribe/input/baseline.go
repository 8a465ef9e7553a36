package input

import (
	"maps"
	"math"
)

// baselineTolerance is how far a usual lag may wander before its Baseline follows it.
const baselineTolerance = suspectDelay

// recoveryReadings is how many new stamps a standby needs of an input that was late or frozen.
const recoveryReadings = 3

// Baseline is what another observer needs to tell an input's delay from a clock difference.
// Its JSON is a stored format.
type Baseline struct {
	Lag      float64 `json:"lag"`                // the usual arrival time minus the stamp
	Relative bool    `json:"relative,omitempty"` // only the differences between lags have a meaning
	Late     bool    `json:"late,omitempty"`     // or frozen
	// MayHaveOwnClock says that only a change of its clock may have made it Late.
	MayHaveOwnClock bool `json:"may_have_own_clock,omitempty"`
	// SimulatedAt is a stamp that the input's simulator has passed, or 0 on a real robot.
	SimulatedAt float64 `json:"simulated_at,omitempty"`
}

// isLateOnAnyClock reports whether the input stays late if it declares its own clock.
func (b Baseline) isLateOnAnyClock() bool { return b.Late && !b.MayHaveOwnClock }

type baseline struct {
	Baseline
	isExpected bool // it is an earlier observer's, and the input has yet to meet it
	// leastReadings is the lagCount that shows its stamps to advance. A standby may have timed a
	// frozen ROS sensor by receipt, so its earlier readings are no evidence.
	leastReadings int
}

// Baselines updates and returns the baselines of the steady inputs, by name. They change only with
// a clock or a fault.
func (r *Record) Baselines() map[string]Baseline {
	hasAnchor := r.shiftBaselines()
	for _, in := range r.inputs {
		known := r.baselines[in.Name]
		measured := r.measureBaseline(in)
		switch {
		case known == nil:
			isComparable := (hasAnchor || !r.isComparing) && len(r.pending(in)) == 0
			if isComparable && in.needsBaseline() {
				r.setBaseline(in.Name, baseline{Baseline: measured})
			}
		case !r.isAtBaseline(in):
			expiry := r.Expiry(in, Need{})
			isStale := !expiry.Current() && expiry.Fault == Stale
			if measured.Late || hasAnchor && isStale {
				known.MayHaveOwnClock = !measured.Late && !known.isLateOnAnyClock() && r.mayHaveChangedClock(in, known)
				known.Late = true
			}
		case known.Late, measured.SimulatedAt < known.SimulatedAt, math.Abs(measured.Lag-known.Lag) > baselineTolerance:
			known.Baseline = measured
		}
	}
	return r.exportBaselines()
}

// exportBaselines counts relative lags from the least, which keeps them constant at any rate.
func (r *Record) exportBaselines() map[string]Baseline {
	least := math.Inf(1)
	for _, known := range r.baselines {
		least = min(least, known.Lag)
	}
	all := map[string]Baseline{}
	for name, known := range r.baselines {
		exported := known.Baseline
		if known.Relative {
			exported.Lag = math.Round((known.Lag-least)*1e3) / 1e3
		}
		all[name] = exported
	}
	return all
}

// shiftBaselines moves all baselines with the clock of a device that is on time, so that late and
// silent inputs keep their distances from it. It reports false if there is no such device.
// A device's own clock moves no other baseline.
func (r *Record) shiftBaselines() (hasAnchor bool) {
	for _, anchor := range r.inputs {
		if anchor.Sparse || !r.isAtBaseline(anchor) {
			continue
		}
		if anchor.declaresOwnClock() {
			hasAnchor = true
			continue
		}
		measured := r.measureBaseline(anchor)
		shift := measured.Lag - r.baselines[anchor.Name].Lag
		if math.Abs(shift) > baselineTolerance {
			for _, known := range r.baselines {
				known.Lag += shift
				known.Relative = measured.Relative
			}
		}
		return true
	}
	return hasAnchor
}

func (r *Record) measureBaseline(in *Input) Baseline {
	measured := Baseline{Lag: in.usualLag, Late: in.delay+in.excused > MinTimeout, Relative: r.MayRunAtAnyRate}
	if r.Server == SimulatedServer {
		measured.Relative = true
		measured.SimulatedAt = max(in.stamp, rounding)
	}
	if !measured.Relative {
		measured.Lag += r.lost
	}
	return measured
}

// isAtBaseline reports whether an input has a baseline, and is on time beyond doubt.
func (r *Record) isAtBaseline(in *Input) bool {
	known := r.baselines[in.Name]
	if known == nil || known.isExpected || in.lagCount < 2 || len(r.pending(in)) > 0 {
		return false
	}
	return math.Abs(in.lastLag-in.usualLag) < minStepForward && r.Expiry(in, Need{}).Current()
}

func (in *Input) needsBaseline() bool {
	if in.lagCount == 0 || !finite(in.stamp) || in.Declared.Events {
		return false
	}
	if in.Sparse {
		return in.Topic && in.IsStream()
	}
	return in.KeepsBeat() || in.lagCount >= learningReadings || in.isFrozen()
}

func (r *Record) setBaseline(name string, b baseline) {
	if r.baselines == nil {
		r.baselines = map[string]*baseline{}
	}
	r.baselines[name] = &b
}

// ExpectBaselines takes the Baselines of an earlier observer. They can only add to a delay.
func (r *Record) ExpectBaselines(all map[string]Baseline) {
	if maps.Equal(all, r.exportBaselines()) { // as after a reload
		return
	}
	r.baselines = nil
	for name, stored := range all {
		expected := baseline{Baseline: stored, isExpected: true}
		if in := r.Find(name); in != nil && in.lagCount > 1 && stored.Late && r.Server == RealServer {
			expected.leastReadings = in.lagCount + recoveryReadings
		}
		r.setBaseline(name, expected)
	}
	r.compareWithBaselines()
}

// ForgetBaseline accepts whatever lag an input has.
func (r *Record) ForgetBaseline(name string) { delete(r.baselines, name) }

package judge

import (
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// State is what a rule says about a robot at present. A rule can hold and be blind, as when
// the device that made it true falls silent.
type State struct {
	Holds bool
	Lack  condition.Lack // the zero value unless it is blind
	// OfBound says that only one of the rule's Bounds has the Lack.
	OfBound bool

	isKept bool // see KeepLimit
}

// Proven reports whether readings show the rule's condition true.
func (s State) Proven() bool { return s.Holds && (!s.Blind() || s.OfBound) }

// Blind reports whether the rule lacks an input.
func (s State) Blind() bool { return s.Lack.Cause != "" }

// watch is one condition on one robot. Its state follows from its supply and its latest test,
// whose zero values are blind.
type watch struct {
	probe    *subscribe.Probe // nil: it does not select the robot
	rule     *Rule            // nil: only its coverage is wanted
	index    int
	excluded bool // the robot's name makes it false

	bound  *bound   // nil unless it watches one of the rule's bounds instead of its condition
	bounds []*watch // those that do

	supply    supply
	test      test
	countdown countdown
	state     State
	reported  bool // the state has been passed on

	followsReset bool           // a real robot's clock has restarted its `for`, which may have been running
	kept         condition.Lack // see KeepLimit

	lateTicks bool           // ticks test it long after their readings
	backlog   []supplyChange // that those have not reached yet

	needs
	ledger
}

// supply is what the robot gives a condition.
type supply struct {
	up            bool
	connection    int
	missing       condition.Lack // by the robot's devices
	outdated      condition.Lack // by the record of its inputs
	unread        condition.Lack // likewise
	outdatedKinds view.Kinds
}

// test is the outcome of the latest reading or tick that tested a condition.
type test struct {
	done         bool
	holds        bool
	holdsWithout view.Kinds // outdated kinds that it holds without
	awaitsFor    bool       // it is true, but not for long enough
	lack         condition.Lack
	value        float64 // of a bound
}

func (w *watch) limits() bool { return w.rule != nil && w.rule.Limits }

func (w *watch) setSupply(s supply) {
	if s.connection != w.supply.connection || !s.up {
		w.test = test{}
	}
	w.supply = s
}

// derive returns the state that follows the present one.
func (w *watch) derive() State {
	if w.isKept() && w.supply.up {
		return State{Holds: w.state.Holds || w.rule.Action.IgnoresBlind, Lack: w.kept, isKept: true}
	}
	s := State{Holds: w.test.holds, Lack: w.lack()}
	if s.Proven() {
		s.Lack = w.boundLack()
		s.OfBound = s.Blind()
	}
	if !w.limits() || s.Holds {
		return s
	}
	// A limit that applied stays applied until readings show the condition false.
	switch {
	case w.state.Holds:
		s.Holds = s.Blind() || w.test.awaitsFor
	case (w.state.Blind() || w.followsReset) && !s.Blind() && w.test.awaitsFor:
		s.Lack = condition.Lack{Cause: condition.Filling, Of: "for"}
	}
	return s
}

// lack returns the most telling reason for which the condition is blind, or the zero Lack.
func (w *watch) lack() condition.Lack {
	unknown := !w.test.done || w.test.lack.Cause != ""
	missing := w.supply.missing
	holdsAnyway := w.test.holdsWithout != 0 && w.test.holdsWithout.Has(w.supply.outdatedKinds)
	switch {
	case !w.supply.up:
		return condition.Lack{Cause: condition.Away}
	case w.excluded:
		return condition.Lack{}
	case unknown && missing.Cause == condition.NoDevice:
		return missing
	case unknown && missing.Cause == condition.NoReading && missing.Why != "": // none will come
		return missing
	case w.supply.outdated.Cause != "" && !holdsAnyway:
		return w.supply.outdated
	case !unknown && !w.test.holds:
		return w.supply.unread
	case w.test.lack.Cause != "" || w.test.done:
		return w.test.lack
	case missing.Cause != "":
		return missing
	case w.probe.OnTicks():
		return condition.Lack{Cause: condition.NoPose}
	}
	return condition.Lack{Cause: condition.NoReading, Of: "the robot"}
}

package subscribe

import (
	"maps"
	"slices"
	"strconv"

	"callboard/subscribe/condition"
)

// argumentTraces are the traces of the arguments of limits' fleet functions that no broker asks for at
// present, as during a cut link. They are keyed by argumentKey.
type argumentTraces map[string][]Trace

// park keeps the traces of an argument that is no longer evaluated.
func (a *argumentTraces) park(k *contribution) {
	if traces := k.history.traces(); traces != nil {
		a.put(argumentKey(k.plainID), traces)
	}
}

func (a *argumentTraces) put(key string, traces []Trace) {
	if *a == nil || len(*a) >= 4*maxEvaluated { // nearly all are of rules that no longer exist
		*a = argumentTraces{}
	}
	(*a)[key] = traces
}

// claim makes an argument's history that of a limit, and gives it its traces. It reports whether they have changed a series.
func (a argumentTraces) claim(k *contribution) bool {
	h := k.history
	key := argumentKey(k.plainID)
	traces := a[key]
	delete(a, key)
	h.isLimitArgument = true
	return h.inherit(traces)
}

// contributions returns the arguments that the session evaluates.
func (t *ticker) contributions() []*contribution {
	if t == nil {
		return nil
	}
	return t.contributor.contributions
}

// ArgumentTraces is Traces for the arguments of fleet functions, of any broker's limits and latches.
func ArgumentTraces(s *Session) map[string][]Trace {
	all := maps.Clone(s.arguments.parkedTraces)
	for _, k := range s.ticker.contributions() {
		if k.history != nil {
			all.park(k)
		}
	}
	return all
}

// RestoreArgumentTraces takes the ArgumentTraces of another session of the robot.
func RestoreArgumentTraces(s *Session, all map[string][]Trace) {
	for key, traces := range all {
		s.arguments.parkedTraces.put(key, traces)
	}
	for _, k := range s.ticker.contributions() {
		if k.history != nil && k.history.servesLimit() && s.arguments.parkedTraces.claim(k) {
			k.lack = interruptedWindow
			s.ticker.reportValues(s.epoch)
		}
	}
}

// ServesLimit reports whether the session evaluates an argument for a limit or latch, of any broker.
func ServesLimit(s *Session) bool {
	isOfLimit := func(l listing) bool { return l.policy != nil && l.policy.Limits }
	return s.ticker != nil && slices.ContainsFunc(s.ticker.contributor.listings, isOfLimit)
}

// ForgetUnusedArguments ends the places and traces of some arguments, unless a limit still has them.
// They would be outdated if their rule came back.
func ForgetUnusedArguments(s *Session, arguments []condition.Argument) {
	s.begin()
	defer s.end()
	for _, a := range arguments {
		id := a.Plain().ID()
		delete(s.arguments.parkedTraces, argumentKey(id))
		isUsed := func(k *contribution) bool { return k.plainID == id && k.claim.LimitID != 0 }
		if !slices.ContainsFunc(s.ticker.contributions(), isUsed) {
			s.arguments.places.Remove(id)
		}
	}
}

func argumentKey(plainID uint64) string { return strconv.FormatUint(plainID, 16) }

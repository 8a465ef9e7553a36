package subscribe

import (
	"slices"
	"strings"

	"callboard/player"
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// On a robot with several scanners, a sector term depends on which of them a subscription selects.
// Values are shared between all conditions, so a reading is tested once for each selection that
// makes a difference on that robot.

// scanKinds are the kinds that sector terms read.
const scanKinds = view.Kinds(1<<view.KindLaser | 1<<view.KindSonar)

// scannerSelections is a session's state for a robot with several scanners.
type scannerSelections struct {
	views    view.Scanners
	patterns []string // of the devices that the Env sees; nil: all

	distinct [][]string // the selections to test, starting with nil
	snapshot *snapshot  // for which they were found
	changes  uint64     // of the robot then
}

// scanners returns the session's selections. Most robots never need them.
func (s *Session) scanners() *scannerSelections {
	if s.selections == nil {
		s.selections = new(scannerSelections)
	}
	return s.selections
}

// see gives the Env a reading, with the scanners of the present selection.
func (s *Session) see(a *view.Arrival) {
	s.env.Take(a)
	if a.HasSeveralScanners() {
		c := s.scanners()
		c.views.Combine(a, &s.env.State, &s.env.Prev, deviceFilter(c.patterns))
	}
}

// selectScanners changes the selection for the following calls of see.
func (s *Session) selectScanners(a *view.Arrival, patterns []string) {
	if a.HasSeveralScanners() {
		s.scanners().patterns = patterns
	}
}

// seeAs makes the Env, which has the reading, see the scanners that a subscription selects.
func (s *Session) seeAs(sub *Subscription, a *view.Arrival) {
	if a.HasSeveralScanners() && !slices.Equal(s.scanners().patterns, sub.Spec.Devices) {
		s.selections.patterns = sub.Spec.Devices
		s.see(a)
	}
}

func deviceFilter(patterns []string) func(interf, name string) bool {
	return func(interf, name string) bool { return WantsDevice(patterns, interf, name) }
}

// scannerPatterns returns the device patterns if the condition's result can depend on them, or nil.
func (s *Subscription) scannerPatterns() []string {
	readsBeams := func(n condition.Need) bool { return n.IsScan() && scanKinds.Has(n.Kind.Set()) }
	if len(s.Spec.Devices) == 0 || s.OnTicks() || !slices.ContainsFunc(s.program.Needs(), readsBeams) {
		return nil
	}
	return s.Spec.Devices
}

// countSelection adds n to the uses of a subscription's scannerPatterns.
func (s *snapshot) countSelection(sub *Subscription, n int) {
	patterns := sub.scannerPatterns()
	if patterns == nil {
		return
	}
	key := hash(s.seed, strings.Join(patterns, "\x00"))
	selection, _ := s.selections.get(key)
	selection.patterns = patterns
	selection.uses += n
	s.selections = changeTrie(0, s.selections, key, selection, selection.uses > 0)
}

// countedSelection is the device patterns of some entries.
type countedSelection struct {
	patterns []string
	uses     int
}

// distinctSelections returns one selection for each set of scanners that some entry selects.
func (s *Session) distinctSelections() [][]string {
	c := s.scanners()
	if c.snapshot == s.index.snapshot && c.changes == s.robot.Changes() {
		return c.distinct
	}
	c.snapshot = s.index.snapshot
	c.changes = s.robot.Changes()
	c.distinct = append(c.distinct[:0], nil)
	s.index.snapshot.selections.each(0, func(_ uint64, selection countedSelection) {
		if !slices.ContainsFunc(c.distinct, func(other []string) bool { return s.combinesAlike(selection.patterns, other) }) {
			c.distinct = append(c.distinct, selection.patterns)
		}
	})
	return c.distinct
}

func (s *Session) combinesAlike(first, second []string) bool {
	return slices.Equal(first, second) || s.robot.CombinesAlike(deviceFilter(first), deviceFilter(second))
}

// findIn runs a pass for each selection of scanners.
func (s *Session) findIn(pass int, a *view.Arrival) {
	if !a.HasSeveralScanners() {
		s.findWithSelection(pass, a)
		return
	}
	for _, patterns := range s.distinctSelections() {
		s.selectScanners(a, patterns)
		s.findWithSelection(pass, a)
	}
}

// testsWithScanners reports whether the present selection is a subscription's, and a reading
// concerns its sectors.
func (s *Session) testsWithScanners(sub *Subscription, a *view.Arrival) bool {
	return s.combinesAlike(sub.scannerPatterns(), s.scanners().patterns) && !FacesElsewhere(sub.program, a, &s.env.State)
}

// FacesElsewhere reports whether a reading is of a scanner that faces none of the sectors which
// an expression reads, while others do. Such a reading does not test the expression. now is the
// arrival's state after view.Scanners.Combine.
func FacesElsewhere(p *condition.Program, a *view.Arrival, now *view.State) bool {
	return a.HasSeveralScanners() && p.Named() != 0 && deviceFacesElsewhere(p, now, a.Kind, a.Device.Addr)
}

func deviceFacesElsewhere(p *condition.Program, now *view.State, kind view.Kind, device player.Addr) (elsewhere bool) {
	needs := p.Needs()
	for i := range needs {
		if needs[i].Kind != kind {
			continue
		}
		if _, isAnswered := needs[i].AnsweredFor(now, device); !isAnswered {
			return false
		}
		elsewhere = true
	}
	return elsewhere
}

// dropUnusedVerdicts forgets the verdicts of scanners whose readings no longer test a subscription.
func (s *Session) dropUnusedVerdicts(sub *Subscription, st *state) {
	st.verdicts = slices.DeleteFunc(st.verdicts, func(id deviceID) bool {
		device := player.Addr{Interf: id.interf, Index: id.index}
		return deviceFacesElsewhere(sub.program, &s.env.State, view.KindLaser, device) ||
			deviceFacesElsewhere(sub.program, &s.env.State, view.KindSonar, device)
	})
}

// answeringScanner returns the scanner whose series an operator uses in place of one that faces
// none of its sectors, or nil.
func answeringScanner(o *condition.Operator, now *view.State, kind view.Kind, own *player.Device) (answering *player.Device) {
	isElsewhere := true
	o.EachNeed(func(n *condition.Need) {
		if n.Kind != kind || !isElsewhere {
			return
		}
		var other *player.Device
		other, isElsewhere = n.AnsweredFor(now, own.Addr)
		if answering == nil {
			answering = other
		}
	})
	if !isElsewhere {
		return nil
	}
	return answering
}

// skipsSample reports whether a reading or tick gives an operator no sample: another scanner's
// does, or a scanner that the value depends on has no reading.
func (h *history) skipsSample(o *condition.Operator, a *view.Arrival) (skips bool) {
	s := h.session
	for _, kind := range [...]view.Kind{view.KindLaser, view.KindSonar} {
		// A tick is sampled with each selected scanner.
		takesTurns := a.Kind == kind || a.Kind == view.KindNearest && s.robot.Selects(kind.Set(), h.entry.sub.wantsDevice)
		if !takesTurns || !o.Kinds.Has(kind.Set()) {
			continue
		}
		if own := s.robot.Source(&s.env.State, kind); own != nil && answeringScanner(o, &s.env.State, kind, own) != nil {
			return true
		}
	}
	o.EachNeed(func(n *condition.Need) { skips = skips || n.Awaits(&s.env.State) })
	return skips
}

// MirrorWarning describes a laser or sonar that may mirror any of several rangers. It returns ""
// if there is none.
func (s *Session) MirrorWarning() string { return s.feed.robot.MirrorWarning() }

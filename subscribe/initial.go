package subscribe

import (
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe/internal/immutable"
	"callboard/subscribe/view"
)

// Initial reports whether the subscription begins with the latest readings instead of
// waiting for the next. The messages of earlier readings are not kept.
func (s *Subscription) Initial() bool { return (s.Spec.Initial || s.tellsFalse()) && !s.Spec.Messages }

// Prime tests newly installed subscriptions on the latest readings; see
// SessionConfig.Initial. Every other method does so too, before its own work.
func (s *Session) Prime() {
	s.begin()
	s.reviewHeld()
	s.end()
}

// primeEntries tests the initial or stateful entries from a number on, as far as they are wanted.
// From 0 on, they have been tested before.
func (s *Session) primeEntries(first uint64, wanted func(*entry) bool) {
	fresh := map[uint64]*entry{}
	for k := range s.index.byKind {
		for _, r := range s.index.byKind[k] {
			immutable.Each(r.states, first, func(n uint64, e *entry) {
				if wanted(e) && !s.load.skips(e) {
					fresh[n] = e
				}
			})
		}
	}
	if len(fresh) == 0 {
		return
	}
	devices := s.eval.robot.Reporting()
	due := map[*player.Device][]found{}
	areAllNew := true
	for _, n := range sorting.Keys(fresh) {
		isNew := first > 0 && !fresh[n].isUpdate
		areAllNew = areAllNew && isNew
		s.load.setInstalling(isNew)
		s.prime(fresh[n], devices, due)
	}
	s.load.setInstalling(areAllNew) // they share the notifications
	defer s.load.setInstalling(false)
	for _, d := range devices {
		if s.found = due[d]; len(s.found) > 0 {
			a := s.eval.robot.Last(d.Addr)
			s.eval.see(a)
			s.emit(a)
		}
	}
}

// prime tests an entry on each device's latest reading, oldest first, and adds its
// notifications to due. A state is reported once, after all verdicts are known.
func (s *Session) prime(e *entry, devices []*player.Device, due map[*player.Device][]found) {
	if s.load.skips(e) {
		return
	}
	defer s.load.lapEntry(e)
	report := func(a *view.Arrival, truth bool) {
		if s.found = nil; truth {
			s.match(e, a)
		} else if e.sub.tellsFalse() {
			s.step(e, s.policies.state(e), a, false)
		}
		due[a.Device] = append(due[a.Device], s.found...)
	}
	var decisive *player.Device
	holds := false
	for _, d := range devices {
		a, truth := s.retest(e, s.eval.robot.Last(d.Addr))
		switch {
		case a == nil, s.mixesSteps(e.sub), e.sub.Spec.Initial && s.hasExpired(a.Name):
		case !e.sub.stateful():
			report(a, truth)
		case truth:
			s.eval.judge(e.sub, s.policies.state(e), a, true)
			decisive, holds = d, true
		case !holds:
			decisive = d
		}
	}
	if decisive != nil {
		report(s.retest(e, s.eval.robot.Last(decisive.Addr)))
	}
}

// mixesSteps reports whether the tested reading stands beside one of the next step, and is about to be replaced.
func (s *Session) mixesSteps(sub *Subscription) bool {
	tested := s.eval.testedDevice()
	return tested != nil && s.feed.health.Stamps.IsOvertaken(tested, sub.stepKinds()&^tested.Kind.Set())
}

// retest evaluates an entry on a device's latest reading. It returns nil if that
// reading does not test the entry.
func (s *Session) retest(e *entry, a *view.Arrival) (tested *view.Arrival, truth bool) {
	if named := e.sub.Kinds(); named != 0 && !named.Has(a.Kind.Set()) {
		return nil, false
	}
	if e.sub.program.UsesBase() && s.eval.robot.Positions() > 1 {
		if a = s.eval.robot.Rebase(a, s.eval.robot.Base(e.sub.wantsDevice)); a.Kind == view.KindPosition && !a.IsBase() {
			return nil, false
		}
	}
	s.eval.selectScanners(a, e.sub.scannerPatterns())
	if s.beginPass(onlyPass, a); !s.tests(e.sub, a) {
		return nil, false
	}
	r := s.eval.verdict(e)
	if r.failed {
		s.eval.failed(e, s.eval.counts.err.Error())
	}
	return a, r.truth
}

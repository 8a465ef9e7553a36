package subscribe

import (
	"slices"

	"callboard/player"
	"callboard/subscribe/view"
)

// simulatedKinds are the readings that a placement changes at once.
var simulatedKinds = view.KindPosition.Set() | view.KindPose.Set() | view.KindLaser.Set() | view.KindSonar.Set() |
	view.KindFiducial.Set() | view.KindBlobfinder.Set()

func isOfOtherTrial(old, next *player.Device) bool {
	return old.Annotation.Trial != next.Annotation.Trial || old.Annotation.Resetting != next.Annotation.Resetting
}

// leaveTrial precedes a device's change to another trial, and tests what still belongs to the earlier one.
func (f *feed) leaveTrial(old, next *player.Device) {
	f.robot.Flush()
	// Devices may be marked one by one. If another has begun the trial, its first step waits for this one.
	hasBegun := next.Annotation.Trial != old.Annotation.Trial && next.Annotation.Trial == f.robot.Trial()
	if !hasBegun {
		f.endSteps(nil)
	}
}

// ignoresReset reports whether the session skips the readings and ticks between two trials.
// That of the rules does not, because its limits must follow a robot that still moves.
func (s *Session) ignoresReset() bool { return s.config.Need == nil }

// keepLimits removes all other entries from found, and reports whether any are left.
func (s *Session) keepLimits() bool {
	s.found = slices.DeleteFunc(s.found, func(f found) bool { return !f.entry.sub.isLimit() })
	return len(s.found) > 0
}

// endTrial precedes the restarts for a new trial.
func (f *feed) endTrial() {
	clear(f.earlierOutages)
	for _, s := range f.sessions {
		s.eval.timers.lost = nil
		s.eval.endTrial()
		if s.ticker != nil {
			s.trialEpoch = s.epoch + 1
		}
		for _, k := range s.ticker.contributions() {
			if k.history != nil {
				k.history.endTrial()
			}
		}
	}
}

// restartTicks is ticks.Tester.Restart. Ticks run behind readings, so they reach a trial later.
func (s *Session) restartTicks(endedEpoch uint32) {
	if endedEpoch != 0 && endedEpoch < s.trialEpoch {
		s.eval.endTrial()
	}
	s.restart()
}

func (v *evaluator) endTrial() {
	for _, h := range v.histories {
		if v.ownsHistory(h) {
			h.endTrial()
		}
	}
}

func (h *history) endTrial() { h.isOfEndedTrial = h.series != nil || h.outage != nil }

// markReset sets whether the next ticks are between two trials. Matches may still refer to the old device.
func (t *ticker) markReset(isResetting bool) {
	if t.device.Annotation.Resetting != isResetting {
		t.device = new(*t.device)
		t.device.Annotation.Resetting = isResetting
	}
}

// SeesPlacements reports whether a reset's placements may be why a condition is true. That is denied
// if it has a fleet function of another input, such as an emergency stop, whose event must not be lost.
func SeesPlacements(sub *Subscription) bool {
	return !slices.ContainsFunc(sub.arguments, func(a *argument) bool { return a.probe.Kinds()&simulatedKinds == 0 })
}

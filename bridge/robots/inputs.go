package robots

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/input"
)

const (
	deadlineEach = 20 * time.Millisecond  // how often the rules' deadlines are checked
	advanceEach  = 100 * time.Millisecond // how often all cores learn that time has passed
	odometryEach = 500 * time.Millisecond // how often the frames of compared robots are checked
)

// replayDriver is the driver of the devices that Player or Callboard replays.
const replayDriver = "readlog"

// meetDeadlines makes the rules blind whose inputs expire, until ctx ends. It does no work for
// clients, and never waits for any.
func (r *Robots) meetDeadlines(ctx context.Context) {
	ticker := time.NewTicker(deadlineEach)
	defer ticker.Stop()
	for {
		ticks := ticker.C
		if len(r.rulebook.Load().rules) == 0 {
			ticks = nil
		}
		select {
		case <-ticks:
		case <-r.ruled:
		case <-ctx.Done():
			return
		}
		now := float64(r.config.Clock.Micro()) / 1e6
		for _, s := range r.now().sessions {
			for _, one := range s.robots {
				if one.guard.isDue(now) {
					one.core.Expire(now)
				}
			}
		}
	}
}

// keepTime gives the robots' cores the time that no reading brings, until ctx ends.
func (r *Robots) keepTime(ctx context.Context) {
	advances := time.NewTicker(advanceEach)
	defer advances.Stop()
	odometry := time.NewTicker(odometryEach)
	defer odometry.Stop()
	var advancing sync.WaitGroup
	defer advancing.Wait()
	for {
		select {
		case <-advances.C:
			r.fairness.advance()
			r.advanceQuiet(&advancing)
		case <-odometry.C:
			r.warnOfOdometry()
		case <-ctx.Done():
			return
		}
	}
}

// advanceQuiet advances the connections without readings. The others advance themselves, while
// their state is in the CPU's cache. One that is blocked, or has slow clients, must not hold up the
// rules of the rest.
func (r *Robots) advanceQuiet(advancing *sync.WaitGroup) {
	hasRules := len(r.rulebook.Load().rules) > 0
	for _, s := range r.now().sessions {
		quiet := s.advanceDue.Swap(true)
		if !quiet {
			continue
		}
		isLocked := s.testing.TryLock()
		if isLocked && s.begun && hasRules {
			advancing.Go(s.advanceAndUnlock)
		} else if isLocked {
			s.advanceAndUnlock()
		}
	}
}

func (s *session) advanceAndUnlock() {
	defer s.testing.Unlock()
	s.decoded = time.Now()
	s.advance(s.now())
	if s.mayBePaused() {
		for _, r := range s.robots {
			r.pilot.NoteSilence()
		}
	}
}

// advance requires the testing lock.
func (s *session) advance(now float64) {
	for _, r := range s.robots {
		r.advance(now)
	}
	s.askWantedClocks()
}

func (r *robot) advance(now float64) {
	r.session.stopwatch.startAtFirstLap(r, &r.session.lane)
	heldMatches := r.matching.CountHeld()
	r.core.Advance(now)
	if r.delayed {
		r.matching.Review(now)
	}
	if r.trail != nil && r.matching.CountHeld() < heldMatches {
		r.trail.Expired(r.matching.CountHeld())
	}
	r.post()
	r.session.stopwatch.stop()
	r.withdrawEnded()
	if r.awayRules != nil {
		r.awayRules.core.Advance(now)
	}
	r.notePause()
	if !r.session.simulated.Load() { // a simulation may only be paused
		r.clips.EndIfQuiet()
	}
	r.reviewStart(now)
	if r.suspension.review(now) {
		r.session.owner.supplyChanges.Add(1)
	}
	r.reviewTopics()
	if r.matching.Inputs().TakeOdometryChange() {
		r.noteRecordChange()
	}
	if subscribe.ServesLimit(r.matching) {
		r.hasServedLimit.Store(true)
	}
	r.warnOfClocks()
	r.warnOfMirrors()
	r.warnOfJumps()
	r.reckoning.review()
}

// notePause lets goroutines that do not hold the testing lock see whether the robot's server is paused.
func (r *robot) notePause() {
	if until := math.Float64bits(r.matching.Inputs().PausedUntil()); until != r.pausedUntil.Load() {
		r.pausedUntil.Store(until)
		if r.matching.Inputs().Paused() {
			r.lastPausedAt.Store(r.session.owner.config.Clock.Micro())
		}
	}
}

func (r *robot) warnOfClocks() {
	r.clockWarning.review(r.name, r.views()[0].Inputs())
	if r.warnedOfClocks {
		return
	}
	if warning := r.matching.ClockWarning(); warning != "" {
		r.warnedOfClocks = true
		r.session.owner.comings.Warn("the clocks of a robot's devices differ", "robot", r.name, "detail", warning)
	}
}

func (r *robot) warnOfMirrors() {
	if warning := r.matching.MirrorWarning(); warning != "" && warning != r.mirrorWarning {
		r.mirrorWarning = warning
		r.session.owner.comings.Warn("cannot tell which ranger a device mirrors", "robot", r.name, "detail", warning)
	}
}

// arrival returns when the message being tested came, in s, Unix. It requires the testing lock.
func (s *session) arrival() float64 { return s.owner.config.Clock.SecondsAt(s.decoded) }

// serverKind says whether the time of a robot with some devices can stand still.
func (s *session) serverKind(devices []*player.Device) input.Server {
	isVirtual := func(d *player.Device) bool { return d.Simulated() || d.Driver == replayDriver }
	base := player.Base(devices)
	switch {
	case s.client == nil:
		return input.AnyServer
	case s.simulated.Load(), base != nil && isVirtual(base), base == nil && slices.ContainsFunc(devices, isVirtual):
		return input.SimulatedServer
	}
	return input.RealServer
}

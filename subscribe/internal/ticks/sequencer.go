// Package ticks puts the frames of a world in order for one robot, and delays its readings until their tick.
package ticks

import (
	"math"
	"slices"

	"callboard/player"
	"callboard/subscribe/condition"
	"callboard/subscribe/internal/posereport"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// Limits on the readings of one device that wait for a tick.
const (
	maxDelayed        = 1 << 13
	maxDelayedOffline = 1 << 20
	maxDelayedIdle    = 64 // while the robot has no fresh pose, and so no ticks
)

// Tester tests conditions for a Sequencer. Only TakeFrame and EndConnection call it.
type Tester struct {
	Replay    func(to view.Moment)        // takes the delayed readings up to a moment into the histories
	Test      func(at view.Moment) uint64 // tests the latest tick, and returns the number of the newest entry
	EndStates func()                      // makes the states of a robot that is left out false
	Restart   func(ended uint32)          // resets the policies and histories, after the ticks of an epoch; 0: there were none
}

// Sequencer decides which frames are ticks of one robot. Its owner sets the first four fields, and only reads the others.
type Sequencer struct {
	Tester  Tester
	Robot   *view.Robot // the current state, not the delayed one
	Poses   *posereport.Reporter
	Offline bool // the input cannot wait for ticks

	Selected bool        // some subscription needs this robot's ticks
	Kinds    view.Kinds  // that those read
	Delay    *view.Delay // of those kinds; nil for none

	Now, Before *view.Nearest // of the last two ticks, with late poses; they point into views
	Preview     bool          // a preview is being tested
	Unplaced    []string      // of the latest frame, with the robots whose poses are late
	Absent      bool          // that frame has no pose of the robot's present connection
	Ticked      uint64        // entries up to this number have seen a tick
	Primed      uint64        // entries up to this number have seen a tick or a preview

	tested  view.Moment // the latest tick
	dropped bool        // its pose has gone stale since
	views   [2]view.Nearest
	onTime  view.Nearest  // Now without late poses and values, if it has any
	index   int           // in the latest frame
	epoch   uint32        // of the pose there
	shift   int64         // µs, of that pose
	ended   uint32        // ticks up to this epoch are ignored
	ends    []view.Moment // the last ticks of connections that have ended; see EndConnection
}

// Follow sets whether ticks test the robot, and the kinds of readings that they need.
func (s *Sequencer) Follow(isSelected bool, kinds view.Kinds, epoch uint32) {
	s.Selected = isSelected
	s.Kinds = kinds
	if !s.Selected {
		s.forgetTicks()
	}
	if s.Kinds == 0 {
		s.Delay = nil
		return
	}
	if s.Delay == nil {
		s.Delay = new(view.Delay)
	}
	s.Delay.Follow(s.Robot, s.Kinds, epoch)
}

func (s *Sequencer) forgetTicks() {
	s.tested = view.Moment{}
	s.Now = nil
	s.Before = nil
}

// Keep delays a reading. If too many wait, the caller must replay the oldest.
func (s *Sequencer) Keep(a *view.Arrival, at view.Moment) (oldest view.Moment, full bool) {
	limit := maxDelayed
	if s.Offline {
		limit = maxDelayedOffline
	}
	isStale := s.dropped && at.Time > s.Poses.Pose.Time+s.Poses.Config.Stale.Microseconds()
	if isStale || !s.Poses.Placed && len(s.ends) == 0 {
		limit = maxDelayedIdle
	}
	return s.Delay.Push(s.Robot, a, at, limit)
}

// lastTick returns the tick that the robot's latest pose reaches.
func (s *Sequencer) lastTick() view.Moment {
	return view.Moment{Epoch: s.Poses.Pose.Epoch, Time: s.Poses.Config.Floor(s.Poses.Pose.Time)}
}

// AwaitsTick reports whether a tick up to the robot's latest pose is still untested.
func (s *Sequencer) AwaitsTick() bool {
	last := s.lastTick()
	return s.Selected && s.Poses.Placed && (s.tested.Epoch != last.Epoch || s.tested.Time < last.Time)
}

// ExpectsTicks reports whether the poses so far can give the robot a further tick.
func (s *Sequencer) ExpectsTicks() bool {
	if len(s.ends) > 0 {
		return true
	}
	pose := view.Moment{Epoch: s.Poses.Pose.Epoch, Time: s.Poses.Pose.Time}
	isLost := math.IsNaN(s.Poses.Pose.X) && s.HasTested(pose)
	isStale := s.dropped && s.HasTested(pose)
	return s.Poses.Placed && !isLost && !isStale
}

// HasTested reports whether a tick at or after a moment has been tested.
func (s *Sequencer) HasTested(at view.Moment) bool { return s.tested.Compare(at) >= 0 }

// HasTick reports whether a tick has tested the robot, and no later one has left it out.
func (s *Sequencer) HasTick() bool { return s.Now != nil && !s.dropped }

// Moment returns the time of the latest tick that was tested.
func (s *Sequencer) Moment() view.Moment {
	f, _ := s.Now.Frame()
	return s.MomentOf(f)
}

// MomentOf returns a frame's time on the robot's clock.
func (s *Sequencer) MomentOf(f *proximity.Frame) view.Moment {
	return view.Moment{Epoch: s.epoch, Time: f.Time - s.shift}
}

// TakeFrame tests a frame whose epochs count up to frameEpoch, and reports whether it leaves out
// a robot that was placed.
func (s *Sequencer) TakeFrame(f *proximity.Frame, frameEpoch, epoch uint32) (isDropped bool) {
	s.Unplaced = f.Punctual().Unplaced
	s.Absent = true
	if i, ok := f.Find(s.Poses.Name, s.index); ok {
		p := f.Poses[i]
		at := view.Moment{Epoch: epoch - min(frameEpoch-p.Epoch, epoch), Time: f.Time - p.Shift}
		s.Absent = p.Passive || at.Epoch <= s.ended
		if !s.Absent && !s.repeats(at, p.Shift) {
			s.index = i
			s.epoch = at.Epoch
			s.shift = p.Shift
			s.testFrame(f, at)
		}
		return false
	}
	if _, ok := slices.BinarySearch(f.Dropped, s.Poses.Name); !ok || s.Now == nil {
		return false
	}
	s.Now.Time = float64(f.Time-s.shift) / 1e6
	s.dropped = true
	s.Tester.EndStates()
	return true
}

// repeats reports whether a tick was tested already, because the robot's shift has grown a little.
// That must not look like a time reset.
func (s *Sequencer) repeats(at view.Moment, shift int64) bool {
	const little = 2_000_000 // µs
	return shift > s.shift && at.Epoch == s.tested.Epoch && at.Time <= s.tested.Time && s.tested.Time-at.Time <= little
}

// testFrame tests a frame that contains the robot.
func (s *Sequencer) testFrame(f *proximity.Frame, at view.Moment) {
	for ; len(s.ends) > 0 && s.ends[0].Epoch < at.Epoch; s.ends = s.ends[1:] {
		s.Tester.EndStates()
	}
	if s.tested.Epoch != 0 && (at.Epoch != s.tested.Epoch || at.Time < s.tested.Time) {
		s.restart()
	} else if at == s.tested && !f.Preview {
		return
	}
	if s.Delay != nil {
		s.Tester.Replay(at)
	}
	isRepeat := s.Poses.Config.Floor(f.Time) != f.Time // for a published robot; prev stays the tick before
	if s.Now == nil || !s.Preview && at != s.tested && !isRepeat {
		s.Before = s.Now
		s.Now = &s.views[0]
		if s.Before == s.Now {
			s.Now = &s.views[1]
		}
	}
	*s.Now = view.NewNearest(f, s.index)
	if punctual := f.Punctual(); punctual != f && !f.Poses[s.index].IsLate {
		self, _ := punctual.Find(s.Poses.Name, s.index)
		s.onTime = view.NewNearest(punctual, self)
	}
	s.Preview = f.Preview
	s.dropped = false
	s.Primed = s.Tester.Test(at)
	if !f.Preview {
		s.tested = at
		s.Ticked = s.Primed
	}
	if len(s.ends) > 0 && s.ends[0] == at {
		s.ends = s.ends[1:]
		s.Tester.EndStates()
		s.restart()
	}
}

// restart resets the trigger state and history of the entries that ticks test.
func (s *Sequencer) restart() {
	ended := s.tested.Epoch
	s.forgetTicks()
	s.Ticked = 0
	s.Primed = 0
	s.Tester.Restart(ended)
}

// EndConnection ends the robot's states. Offline and in a replayed outage, its open
// ticks are still tested, because the input cannot wait for them.
func (s *Sequencer) EndConnection(epoch uint32) {
	if s.testsAfterEnd() {
		s.ends = append(s.ends, s.lastTick())
	} else if len(s.ends) == 0 {
		s.Tester.EndStates()
		s.restart()
		s.ended = epoch
	}
}

func (s *Sequencer) testsAfterEnd() bool {
	isReplayed := slices.ContainsFunc(s.Robot.Reporting(), func(d *player.Device) bool { return d.Annotation.Disconnected })
	return (s.Offline || isReplayed) && s.AwaitsTick()
}

// OutlastsConnection reports whether open ticks would still be tested after EndConnection.
func (s *Sequencer) OutlastsConnection() bool { return len(s.ends) > 0 || s.testsAfterEnd() }

// Views returns the last two ticks; either may be nil. Only limits and latches use late poses and
// values. For all others, a late robot has no view, and a tick with a late pose is no previous tick,
// because prev cannot show that a robot was missing.
func (s *Sequencer) Views(isLimit bool) (now, before *view.Nearest) {
	if isLimit || s.Now == nil {
		return s.Now, s.Before
	}
	if s.Before != nil && !hasLatePose(s.Before) {
		before = s.Before
	}
	switch f, self := s.Now.Frame(); {
	case f.Poses[self].IsLate:
		return nil, nil
	case f.Punctual() != f:
		return &s.onTime, before
	}
	return s.Now, before
}

func hasLatePose(tick *view.Nearest) bool {
	f, _ := tick.Frame()
	return len(f.Punctual().Poses) < len(f.Poses)
}

// Lend lets an expression that is evaluated on a reading see the Views. It reports false if the
// latest tick has left the robot out.
func (s *Sequencer) Lend(e *condition.Env, isLimit bool) (isPlaced bool) {
	if s.Now == nil || s.dropped {
		return !s.dropped
	}
	now, before := s.Views(isLimit)
	nearest := view.KindNearest.Set()
	e.Nearest = now
	e.Prev.Nearest = before
	e.Have &^= nearest
	e.HavePrev &^= nearest
	if now != nil {
		e.Have |= nearest
	}
	if before != nil {
		e.HavePrev |= nearest
	}
	return now != nil
}

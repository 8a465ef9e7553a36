package subscribe

import (
	"callboard/player"
	"callboard/subscribe/internal/posereport"
	"callboard/subscribe/internal/stamps"
	"callboard/subscribe/internal/ticks"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// ticker is a robot's part in the ticks of its world, while poses are needed: it gives each reading
// to the parts that report and delay it. Ticks run behind readings, so the entries that they test
// are sampled, reset and ended separately: see scene.owns.
type ticker struct {
	robot       *view.Robot    // the current state, not the delayed one
	device      *player.Device // that notifications come from
	eval        *evaluator
	load        *workload
	poses       posereport.Reporter
	contributor contributor
	frames      ticks.Sequencer
	latest      int64  // µs, of the latest reading
	trial       uint32 // of the latest reading
	trialEpoch  uint32 // in which that began

	tickDevices
}

// reportStanding reports the latest pose, that one is expected, or that a robot which should have one is away.
func (t *ticker) reportStanding(epoch uint32, isMobile bool) {
	defer t.reportValues(epoch)
	if t.robot.Positions() == 0 {
		if isMobile {
			t.poses.Send(proximity.Report{Robot: t.poses.Name, Kind: proximity.Gone})
		}
		return
	}
	if !t.poses.Placed {
		for _, d := range t.robot.Reporting() {
			a := t.robot.Last(d.Addr)
			if at, ok := t.poses.TimeOf(a.Steady()); ok && a.IsBase() {
				t.poses.Take(t.robot, a, view.Moment{Epoch: epoch, Time: at}, t.devicesThrough(epoch))
			}
		}
	}
	t.poses.ReportStanding()
}

func (t *ticker) reportValues(epoch uint32) {
	t.poses.ReportValues(t.contributor.standingValues(epoch))
}

// devicesThrough returns the time in µs up to which all devices that ticks need have reported.
func (t *ticker) devicesThrough(epoch uint32) int64 {
	devices := t.contributor.through()
	onlyBase := t.frames.Kinds == view.KindPosition.Set() && t.robot.Positions() == 1
	if t.frames.Kinds != 0 && !onlyBase {
		devices = min(devices, t.frames.Delay.Through(t.robot, t.frames.Kinds, epoch))
	}
	return devices
}

// take keeps a reading for later ticks and reports it to the stage.
func (t *ticker) take(a *view.Arrival, epoch uint32) {
	if trial := t.robot.Trial(); trial != t.trial {
		t.trial = trial
		t.trialEpoch = epoch
	}
	at, ok := t.momentOf(a, epoch)
	if !t.poses.Announced && a.IsBase() {
		t.poses.ReportExpected()
	}
	if !ok {
		return
	}
	t.latest = at.Time
	if t.frames.Kinds.Has(a.Kind.Set()) {
		if oldest, full := t.frames.Keep(a, t.onBaseClock(a, at)); full {
			t.enterTick()
			t.replay(oldest)
			t.leaveTick()
		}
	}
	if (t.frames.Kinds | t.contributor.kinds).Has(a.Kind.Set()) {
		t.poses.NoteLag(at)
	}
	t.poses.NoteReplay(a)
	evaluated := len(t.contributor.contributions) > 0 && t.contributor.take(a, at)
	switch {
	case a.IsBase() && t.poses.Loses(t.robot, a):
		t.reportValues(epoch)
		if doubt := t.contributor.state.poseDoubt; doubt != nil && doubt() != "" {
			t.poses.ReportNoPose(at) // its report carries the remedy to other brokers
		} else {
			t.poses.ReportLost(at)
		}
	case a.IsBase() && t.poses.Take(t.robot, a, at, t.devicesThrough(epoch)):
		t.poses.ReportPose(t.contributor.values())
	case evaluated || a.IsBase():
		t.reportValues(epoch)
		t.reportProgress(at)
	default:
		t.reportProgress(at)
	}
}

// momentOf returns the moment at which a reading counts for ticks. It reports false if the stamp is out of range.
func (t *ticker) momentOf(a *view.Arrival, epoch uint32) (view.Moment, bool) {
	time, ok := t.poses.TimeOf(a.Steady() - t.robot.Lead(a.Device.Addr))
	return view.Moment{Epoch: epoch, Time: time}, ok
}

// onBaseClock moves the moment of a reading to the clock of the poses, if its stream has another that is behind.
func (t *ticker) onBaseClock(a *view.Arrival, at view.Moment) view.Moment {
	if a.IsBase() || t.robot.Positions() == 0 || t.poses.Config.Arrival {
		return at
	}
	if d := t.eval.inputs.Stamps.Find(stamps.IDOf(a)); d != nil && d.Input.IsStream() {
		behind, _ := proximity.Micros(d.BehindBy(t.robot.BaseInput()))
		at.Time += behind
	}
	return at
}

// evaluateAgain reports the arguments of fleet functions for a device's latest reading again.
func (t *ticker) evaluateAgain(device player.Addr, epoch uint32) {
	a := t.robot.Last(device)
	if a == nil || len(t.contributor.contributions) == 0 {
		return
	}
	at, ok := t.momentOf(a, epoch)
	if ok && t.contributor.takeAgain(a, at) {
		t.reportValues(epoch)
	}
}

// pass takes the stamp in s of a message that is not tested.
func (t *ticker) pass(stamp float64, epoch uint32) {
	if time, ok := t.poses.TimeOf(stamp); ok {
		t.reportProgress(view.Moment{Epoch: epoch, Time: time})
	}
}

func (t *ticker) reportProgress(at view.Moment) {
	if t.poses.Placed && t.poses.Pose.Epoch == at.Epoch {
		t.poses.ReportProgress(at.Time, t.devicesThrough(at.Epoch))
	}
}

// review reports what has changed without a reading.
func (t *ticker) review(epoch uint32) {
	t.poses.ReviewParking()
	if t.contributor.hasExpired(epoch) {
		t.reportValues(epoch)
	}
}

// followTrial gives the ticks of an epoch the trial of its readings. Matches may still refer to the old device.
func (t *ticker) followTrial(epoch uint32) {
	if t.device.Annotation.Trial != t.trial && epoch >= t.trialEpoch {
		t.device = new(*t.device)
		t.device.Annotation.Trial = t.trial
	}
}

// arrival returns the latest tick as entries with a device selection see it.
func (t *ticker) arrival(at view.Moment, now, before *view.Nearest, patterns []string) *view.Arrival {
	t.followTrial(at.Epoch)
	a := t.robot.TickArrival(t.device, now, before)
	t.alternatives = t.alternatives[:0]
	clear(t.matchedWith)
	if t.frames.Delay != nil {
		selects := deviceFilter(patterns)
		t.frames.Delay.Tick(a, at, selects)
		t.alternatives = t.frames.Delay.Alternatives(t.alternatives, a, at, selects)
	}
	return a
}

// enterTick switches to the delayed readings and the entries of ticks, until leaveTick.
func (t *ticker) enterTick() {
	t.eval.ahead = t.eval.robot
	if t.frames.Delay != nil {
		t.eval.robot = t.frames.Delay.Robot()
	}
}

func (t *ticker) leaveTick() {
	t.eval.robot = t.eval.ahead
	t.eval.ahead = nil
}

// endConnection withdraws the robot from its stage.
func (t *ticker) endConnection(epoch uint32) {
	t.poses.ReportGone()
	t.poses.ReportValues(t.contributor.lastValues())
	t.enterTick()
	t.frames.EndConnection(epoch)
	t.leaveTick()
	t.poses.ForgetPose()
}

package subscribe

import (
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

// tickTester tests conditions for a ticker.
type tickTester interface {
	// enterTick makes the other methods act on the delayed readings and the entries of ticks, until leaveTick.
	enterTick()
	leaveTick()
	// replay takes the delayed readings up to a moment into the histories.
	replay(to view.Moment)
	// testTicks tests the ticker's latest tick, and returns the number of the newest entry.
	testTicks(at view.Moment) uint64
	endTickStates()
	restart()
}

// ticker is a robot's part in the ticks of its world, while poses are needed: it reports the
// readings to the stage, delays them, and puts the stage's frames in order. Ticks run behind
// readings, so the entries that they test are sampled, reset and ended separately: see scene.owns.
type ticker struct {
	tester      tickTester
	robot       *view.Robot // the current state, not the delayed one
	offline     bool        // it belongs to an Offline
	poses       posereport.Reporter
	contributor contributor

	selected bool        // some subscription needs this robot's ticks
	kinds    view.Kinds  // that those read
	delay    *view.Delay // of those kinds; nil for none

	tested      view.Moment   // the latest tick
	dropped     bool          // its pose has gone stale since
	now, before *view.Nearest // of the last two ticks; they point into views
	views       [2]view.Nearest
	index       int      // in the latest frame
	epoch       uint32   // of the pose there
	shift       int64    // µs, of that pose
	unplaced    []string // of the latest frame
	absent      bool     // that frame has no pose of the robot's present connection

	ended  uint32        // ticks up to this epoch are ignored
	ends   []view.Moment // the last ticks of connections that have ended; see endConnection
	ticked uint64        // entries up to this number have seen a tick
	primed uint64        // entries up to this number have seen a tick or a preview

	device  *player.Device // that notifications come from
	preview bool           // a preview is being tested

	tickDevices
}

// follow delays the readings that a demand's ticks need. With nil, no ticks test the robot.
func (t *ticker) follow(d *demand, epoch uint32) {
	t.selected = d != nil
	t.kinds = 0
	for k := 0; t.selected && k < view.AllKinds; k++ {
		if d.kinds[k] > 0 {
			t.kinds |= 1 << k
		}
	}
	if !t.selected {
		t.forgetTicks()
	}
	if t.kinds == 0 {
		t.delay = nil
		return
	}
	if t.delay == nil {
		t.delay = new(view.Delay)
	}
	t.delay.Follow(t.robot, t.kinds, epoch)
}

func (t *ticker) forgetTicks() {
	t.tested = view.Moment{}
	t.now = nil
	t.before = nil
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
	onlyBase := t.kinds == view.KindPosition.Set() && t.robot.Positions() == 1
	if t.kinds != 0 && !onlyBase {
		devices = min(devices, t.delay.Through(t.robot, t.kinds, epoch))
	}
	return devices
}

// take keeps a reading for later ticks and reports it to the stage.
func (t *ticker) take(a *view.Arrival, epoch uint32) {
	time, ok := t.poses.TimeOf(a.Steady() - t.robot.Lead(a.Device.Addr))
	if !t.poses.Announced && a.IsBase() {
		t.poses.ReportExpected()
	}
	if !ok {
		return
	}
	at := view.Moment{Epoch: epoch, Time: time}
	if t.kinds.Has(a.Kind.Set()) {
		t.keep(a, at)
	}
	if (t.kinds | t.contributor.kinds).Has(a.Kind.Set()) {
		t.poses.NoteLag(at)
	}
	t.poses.NoteReplay(a)
	evaluated := len(t.contributor.contributions) > 0 && t.contributor.take(a, at)
	switch {
	case a.IsBase() && t.poses.Loses(t.robot, a):
		t.reportValues(epoch)
		t.poses.ReportLost(at)
	case a.IsBase() && t.poses.Take(t.robot, a, at, t.devicesThrough(epoch)):
		t.poses.ReportPose(t.contributor.values())
	case evaluated || a.IsBase():
		t.reportValues(epoch)
		t.reportProgress(at)
	default:
		t.reportProgress(at)
	}
}

// evaluateAgain reports the arguments of fleet functions for a device's latest reading again.
func (t *ticker) evaluateAgain(device player.Addr, epoch uint32) {
	a := t.robot.Last(device)
	if a == nil || len(t.contributor.contributions) == 0 {
		return
	}
	time, ok := t.poses.TimeOf(a.Steady() - t.robot.Lead(device))
	if ok && t.contributor.takeAgain(a, view.Moment{Epoch: epoch, Time: time}) {
		t.reportValues(epoch)
	}
}

// keep delays a reading. The oldest goes into the histories if too many wait.
func (t *ticker) keep(a *view.Arrival, at view.Moment) {
	limit := maxDelayed
	if t.offline {
		limit = maxDelayedOffline
	}
	isStale := t.dropped && at.Time > t.poses.Pose.Time+t.poses.Config.Stale.Microseconds()
	if isStale || !t.poses.Placed && len(t.ends) == 0 {
		limit = maxDelayedIdle
	}
	if oldest, full := t.delay.Push(t.robot, a, at, limit); full {
		t.tester.enterTick()
		t.tester.replay(oldest)
		t.tester.leaveTick()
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

// lastTick returns the tick that the robot's latest pose reaches.
func (t *ticker) lastTick() view.Moment {
	return view.Moment{Epoch: t.poses.Pose.Epoch, Time: t.poses.Config.Floor(t.poses.Pose.Time)}
}

func (t *ticker) awaitsTick() bool {
	last := t.lastTick()
	return t.selected && t.poses.Placed && (t.tested.Epoch != last.Epoch || t.tested.Time < last.Time)
}

// moment returns the time of the latest tick that was tested.
func (t *ticker) moment() view.Moment {
	f, _ := t.now.Frame()
	return view.Moment{Epoch: t.epoch, Time: f.Time - t.shift}
}

// takeFrame tests a frame whose epochs count up to frameEpoch, and reports whether it leaves out
// a robot that was placed.
func (t *ticker) takeFrame(f *proximity.Frame, frameEpoch, epoch uint32) (isDropped bool) {
	t.unplaced = f.Unplaced
	t.absent = true
	if i, ok := f.Find(t.poses.Name, t.index); ok {
		p := f.Poses[i]
		at := view.Moment{Epoch: epoch - min(frameEpoch-p.Epoch, epoch), Time: f.Time - p.Shift}
		t.absent = p.Passive || at.Epoch <= t.ended
		if !t.absent && !t.repeats(at, p.Shift) {
			t.index = i
			t.epoch = at.Epoch
			t.shift = p.Shift
			t.testFrame(f, at)
		}
		return false
	}
	if _, ok := slices.BinarySearch(f.Dropped, t.poses.Name); !ok || t.now == nil {
		return false
	}
	t.now.Time = float64(f.Time-t.shift) / 1e6
	t.dropped = true
	t.tester.endTickStates()
	return true
}

// repeats reports whether a tick was tested already, because the robot's shift has grown a little.
// That must not look like a time reset.
func (t *ticker) repeats(at view.Moment, shift int64) bool {
	const little = 2_000_000 // µs
	return shift > t.shift && at.Epoch == t.tested.Epoch && at.Time <= t.tested.Time && t.tested.Time-at.Time <= little
}

// testFrame tests a frame that contains the robot.
func (t *ticker) testFrame(f *proximity.Frame, at view.Moment) {
	for ; len(t.ends) > 0 && t.ends[0].Epoch < at.Epoch; t.ends = t.ends[1:] {
		t.tester.endTickStates()
	}
	if t.tested.Epoch != 0 && (at.Epoch != t.tested.Epoch || at.Time < t.tested.Time) {
		t.restart()
	} else if at == t.tested && !f.Preview {
		return
	}
	if t.delay != nil {
		t.tester.replay(at)
	}
	isRepeat := t.poses.Config.Floor(f.Time) != f.Time // for a published robot; prev stays the tick before
	if t.now == nil || !t.preview && at != t.tested && !isRepeat {
		t.before = t.now
		t.now = &t.views[0]
		if t.before == t.now {
			t.now = &t.views[1]
		}
	}
	*t.now = view.NewNearest(f, t.index)
	t.preview = f.Preview
	t.dropped = false
	t.primed = t.tester.testTicks(at)
	if !f.Preview {
		t.tested = at
		t.ticked = t.primed
	}
	if len(t.ends) > 0 && t.ends[0] == at {
		t.ends = t.ends[1:]
		t.tester.endTickStates()
		t.restart()
	}
}

// arrival returns the latest tick as entries with a device selection see it.
func (t *ticker) arrival(at view.Moment, patterns []string) *view.Arrival {
	a := t.robot.TickArrival(t.device, t.now, t.before)
	t.alternatives = t.alternatives[:0]
	clear(t.matchedWith)
	if t.delay != nil {
		selects := deviceFilter(patterns)
		t.delay.Tick(a, at, selects)
		t.alternatives = t.delay.Alternatives(t.alternatives, a, at, selects)
	}
	return a
}

// restart resets the trigger state and history of the entries that ticks test.
func (t *ticker) restart() {
	t.forgetTicks()
	t.ticked = 0
	t.primed = 0
	t.tester.restart()
}

// endConnection withdraws the robot from its stage. Offline and in a replayed outage, its open
// ticks are still tested, because the input cannot wait for them.
func (t *ticker) endConnection(epoch uint32) {
	t.poses.ReportGone()
	t.poses.ReportValues(t.contributor.lastValues())
	isReplayed := slices.ContainsFunc(t.robot.Reporting(), func(d *player.Device) bool { return d.Annotation.Disconnected })
	if (t.offline || isReplayed) && t.awaitsTick() {
		t.ends = append(t.ends, t.lastTick())
	} else if len(t.ends) == 0 {
		t.tester.enterTick()
		t.tester.endTickStates()
		t.restart()
		t.tester.leaveTick()
		t.ended = epoch
	}
	t.poses.ForgetPose()
}

// lend lets an expression that is selected on a reading see the latest tick.
func (t *ticker) lend(e *condition.Env) {
	if t.now == nil || t.dropped {
		return
	}
	e.Nearest = t.now
	e.Have |= view.KindNearest.Set()
	if t.before != nil {
		e.Prev.Nearest = t.before
		e.HavePrev |= view.KindNearest.Set()
	}
}

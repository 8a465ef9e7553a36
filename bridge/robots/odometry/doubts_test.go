package odometry

import (
	"testing"
	"time"

	"callboard/player"
)

func (s Sample) at(seconds float64) Sample {
	s.At = time.UnixMilli(int64(seconds * 1000))
	return s
}

func TestReturnNearZeroAfterCrash(t *testing.T) {
	for name, s := range map[string]step{
		"parked":     {alongX(5, 0), Sample{Odometry: player.Transform{X: 0.03, Yaw: 0.008}}},
		"rolled out": {alongX(5, 0.5), alongX(0.8, 0)},
	} {
		var before, after Tracker
		before.Take(s.last.at(100))
		after.Restore(before.Memory())
		if _, event := after.Take(s.next.at(103)); event != Unknown {
			t.Errorf("%s: event %d", name, event)
		}
	}
}

func TestZeroingThatOnlyTheStandbySaw(t *testing.T) {
	for _, meaning := range []Meaning{Continue, NoMeaning} {
		const absence = 2
		var standby Tracker
		zeroed := alongX(0, 0).at(100 + absence)
		zeroed.Meaning = meaning
		standby.Take(alongX(5, 0).at(100))
		stored := standby.Memory()
		standby.Disconnect(false, zeroed.At)
		standby.Take(zeroed)
		standby.Take(alongX(1, 0.5).at(102 + absence))
		standby.Restore(stored)
		pose, _ := standby.Take(alongX(1, 0).at(102.1 + absence))
		continues := meaning == Continue
		if pose.IsUnknown == continues || continues && pose.Offset.X != 5 {
			t.Errorf("with %q: %+v, %+v", meaning, pose, standby.Status())
		}
	}
}

func TestOldRequestPlacesNothing(t *testing.T) {
	for _, isEmulated := range []bool{false, true} {
		var tracker Tracker
		first := alongX(5, 0).at(100)
		tracker.Take(first)
		if isEmulated {
			tracker.Emulate(player.Transform{X: 1}, first.At)
		} else {
			tracker.Expect(Request{At: first.At})
		}
		tracker.Disconnect(false, first.At)
		if _, event := tracker.Take(alongX(0, 0).at(3700)); !tracker.Status().Doubt.IsUnknown() {
			t.Errorf("emulated %t: event %d", isEmulated, event)
		}
	}
}

func TestSlowRobotKeepsItsMemory(t *testing.T) {
	for _, speed := range []float64{0.01, 0.05} {
		var tracker Tracker
		memories := map[Memory]bool{}
		for seconds := 0.0; seconds < 60; seconds += 0.05 {
			tracker.Take(alongX(speed*seconds, 0.01).at(seconds))
			memories[tracker.Memory()] = true
		}
		if len(memories) != 2 {
			t.Errorf("%v m/s gave %d memories", speed, len(memories))
		}
	}
}

func TestVoidCorrectionStaysVoidAtAnotherAddress(t *testing.T) {
	localized := func(x, seconds float64) Sample {
		sample := alongX(x, 0).at(seconds)
		sample.Localizer = OptionalLocalizer
		sample.HasFix = true
		sample.Fix.X = 1
		return sample
	}
	var before, after Tracker
	before.Take(localized(5, 100))
	before.Take(localized(0, 100.1))
	stored := before.Memory()
	stored.Distrust()
	after.Restore(stored)
	if pose, _ := after.Take(localized(0, 103)); !pose.IsUnknown {
		t.Errorf("the pose is %+v", pose)
	}
}

func TestOwnBreakWithIntactOdometryNearZero(t *testing.T) {
	var tracker Tracker
	tracker.Restore(Memory{Offset: [3]float64{4}, Odometry: [3]float64{0.05}, State: away, Since: 100_000})
	if pose, _ := tracker.Take(alongX(0.05, 0).at(105)); pose != (Pose{Offset: player.Transform{X: 4}}) {
		t.Errorf("the pose is %+v", pose)
	}
}

package annotate

import (
	"math"
	"testing"

	"callboard/player"
)

// circling is a robot's pose after some steps of 0.1 s.
func circling(step int) sample {
	t := float64(step) / 10
	return sample{time: t, pose: player.Transform{X: math.Sin(t), Y: 1 - math.Cos(t), Yaw: math.Remainder(t, 2*math.Pi)}, speed: 1, turn: 1}
}

func TestTruthIsPairedByTime(t *testing.T) {
	for name, c := range map[string]struct {
		lag   int
		frame player.Transform
	}{"odom": {0, start}, "gps": {1, player.Transform{}}} {
		for _, arrival := range []int{495, 500, 501, 600} {
			var k track
			for step := range 601 {
				if step == arrival {
					k.truth = &sample{time: 50, pose: c.frame.Apply(circling(500).pose)}
				}
				s := circling(step)
				s.pose = circling(step - c.lag).pose
				if k.jumps(s) {
					t.Fatalf("%s: step %d is a jump", name, step)
				}
				k.add(s)
			}
			if !k.known || !same(k.correction, c.frame) {
				t.Errorf("%s, answer at step %d: got %v (known %v), want %v", name, arrival, k.correction, k.known, c.frame)
			}
		}
	}
}

func TestTruthBetweenReadings(t *testing.T) {
	k := track{truth: &sample{time: 0.25, pose: start.Apply(player.Transform{X: 0.5})}}
	k.add(sample{})
	k.add(sample{time: 1, pose: player.Transform{X: 2}})
	if !same(k.correction, start) {
		t.Errorf("got %v, want %v", k.correction, start)
	}
}

func TestStalledRobotStaysInPlace(t *testing.T) {
	var k track
	for step := range 20 {
		if step == 10 {
			k.truth = &sample{time: 0.2, pose: start.Apply(circling(2).pose)}
		}
		s := circling(step)
		s.stall = step > 5
		k.add(s)
	}
	if got, want := k.correction.Apply(circling(19).pose), start.Apply(circling(5).pose); !same(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// The correction is the identity both for gps and for exact odometry in the world's frame.
func TestStallWithoutCorrection(t *testing.T) {
	const lastMove = 5
	for name, c := range map[string]struct {
		isGPS    bool
		polledAt int // a step
		wantStep int // whose true pose the robot keeps
	}{
		"gps, polled at rest":        {isGPS: true, polledAt: 0, wantStep: lastMove},
		"gps, polled in motion":      {isGPS: true, polledAt: 3, wantStep: lastMove},
		"odometry, polled in motion": {polledAt: 3, wantStep: lastMove},
		"odometry, polled at rest":   {polledAt: 0, wantStep: lastMove + 1}, // one step looks like the lag of gps
	} {
		var k track
		var s sample
		for step := range 20 {
			s = circling(step)
			s.stall = step > lastMove
			if step == 0 {
				s.speed = 0
			}
			if c.isGPS {
				s.pose = circling(min(max(step-1, 0), lastMove)).pose
			}
			if step == c.polledAt {
				k.truth = new(circling(step))
			}
			k.add(s)
		}
		if got, want := k.correction.Apply(s.pose), circling(c.wantStep).pose; !same(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

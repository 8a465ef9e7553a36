package reckon

import (
	"math"
	"testing"
	"time"

	"callboard/player"
)

func alongX(x, speed float64) Sample {
	return Sample{Odometry: player.Transform{X: x}, Velocity: player.Transform{X: speed}}
}

func TestReturn(t *testing.T) {
	turning := func(yaw float64) Sample {
		return Sample{Odometry: player.Transform{Yaw: yaw}, Velocity: player.Transform{Yaw: 1}}
	}
	for name, c := range map[string]struct {
		last, next Sample
		seconds    int64
		want       Event
	}{
		"zeroed":                {alongX(2, 0), alongX(0, 0), 59, Carried},
		"zeroed with noise":     {alongX(2, 0), alongX(0.002, 0), 2, Carried},
		"zeroed while rolling":  {alongX(2, 0.5), alongX(0.3, 0), 2, Carried},
		"zeroed long ago":       {alongX(2, 0), alongX(0, 0), 60, Restarted},
		"the clock went back":   {alongX(2, 0), alongX(0, 0), -10, Unknown},
		"left while driving":    {alongX(2, 0.5), alongX(0, 0), 60, Unknown},
		"never moved":           {alongX(0, 0), alongX(0, 0), 100, Sighted},
		"rolled on":             {alongX(0.2, 0.5), alongX(0.6, 0), 2, Sighted},
		"reversed through zero": {alongX(0.5, -0.5), alongX(-0.001, 0), 2, Sighted},
		"sped up through zero":  {alongX(-1, 0.2), alongX(0.2, 0), 2, Sighted},
		"turned through zero":   {turning(2), turning(0.1), 4, Sighted},
		"perhaps driven home":   {alongX(2, 0), alongX(0.03, 0), 30, Unknown},
		"driven elsewhere":      {alongX(2, 0), alongX(0.5, 0), 30, Sighted},
		"invalid":               {alongX(2, 0), alongX(math.NaN(), 0), 2, None},
	} {
		var tracker Tracker
		c.last.At = time.Unix(100, 0)
		c.next.At = time.Unix(100+c.seconds, 0)
		tracker.Take(c.last)
		tracker.Disconnect()
		if _, got := tracker.Take(c.next); got != c.want {
			t.Errorf("%s: event %d, want %d", name, got, c.want)
		}
	}
}

func TestReadingsDoNotChangeTheMemory(t *testing.T) {
	var tracker Tracker
	memories := map[Memory]bool{}
	var x float64
	now := time.Unix(100, 0)
	for _, speed := range []float64{0, 0.5, 0} {
		for i := range 200 {
			x += speed * 0.05
			now = now.Add(50 * time.Millisecond)
			sample := alongX(x+0.001*float64(i%2), speed)
			sample.At = now
			tracker.Take(sample)
			memories[tracker.Memory()] = true
		}
	}
	if len(memories) != 3 {
		t.Errorf("resting, moving and resting gave %d memories", len(memories))
	}
}

func TestReadsPose(t *testing.T) {
	for expression, want := range map[string]bool{
		`inside("gate")`: true, `prev.pose.x > 1`: true, `other("pose", custom.inside)`: false, `topic("a").pose.x > 1`: false,
	} {
		if readsPose(expression) != want {
			t.Errorf("%s: want %v", expression, want)
		}
	}
}

package odometry

import (
	"encoding/json"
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
	facing := func(x, yaw float64) Sample { return Sample{Odometry: player.Transform{X: x, Yaw: yaw}} }
	for name, c := range map[string]struct {
		last, next           Sample
		seconds              int64
		ownBreak, otherBreak Event
	}{
		"zeroed":                  {alongX(2, 0), alongX(0, 0), 59, Carried, Unknown},
		"zeroed with noise":       {alongX(2, 0), alongX(0.002, 0), 2, Carried, Unknown},
		"zeroed but its heading":  {facing(2, 2), facing(0, 2), 2, Carried, Unknown},
		"only its heading zeroed": {facing(0, 2), facing(0, 0), 2, Carried, Unknown},
		"zeroed while rolling":    {alongX(2, 0.5), alongX(0.3, 0), 2, Unknown, Unknown},
		"zeroed long ago":         {alongX(2, 0), alongX(0, 0), 60, Unknown, Unknown},
		"zeroed at home":          {facing(0.24, 0.24), alongX(0, 0), 60, AtOrigin, AtOrigin},
		"zeroed beside home":      {alongX(0.26, 0), alongX(0, 0), 60, Unknown, Unknown},
		"zeroed passing home":     {alongX(0.1, 0.5), alongX(0, 0), 60, Unknown, Unknown},
		"the clock went back":     {alongX(2, 0), alongX(0, 0), -10, Unknown, Unknown},
		"left while driving":      {alongX(2, 0.5), alongX(0, 0), 60, Unknown, Unknown},
		"never moved":             {alongX(0, 0), alongX(0, 0), 100, Sighted, Sighted},
		"turned at home":          {facing(0, 0.5), facing(0, 2), 2, Sighted, Sighted},
		"rolled on":               {alongX(0.2, 0.5), alongX(0.6, 0), 2, Sighted, Sighted},
		"reversed through zero":   {alongX(0.5, -0.5), alongX(-0.001, 0), 2, Sighted, Sighted},
		"sped up through zero":    {alongX(-1, 0.2), alongX(0.2, 0), 2, Sighted, Sighted},
		"turned through zero":     {turning(2), turning(0.1), 4, Sighted, Sighted},
		"perhaps driven home":     {alongX(2, 0), alongX(0.03, 0), 30, Unknown, Unknown},
		"driven elsewhere":        {alongX(2, 0), alongX(0.5, 0), 30, Sighted, Sighted},
		"invalid":                 {alongX(2, 0), alongX(math.NaN(), 0), 2, None, None},
	} {
		for isOwn, want := range map[bool]Event{true: c.ownBreak, false: c.otherBreak} {
			var tracker Tracker
			c.last.At = time.Unix(100, 0)
			c.next.At = time.Unix(100+c.seconds, 0)
			tracker.Take(c.last)
			tracker.Disconnect(isOwn, c.last.At)
			if _, got := tracker.Take(c.next); got != want {
				t.Errorf("%s, own break %t: event %d, want %d", name, isOwn, got, want)
			}
		}
	}
}

func TestRecordsOfRelease07(t *testing.T) {
	for record, want := range map[string]Pose{
		`{"offset":[1,0,0],"state":"away","since_ms":100000,"odometry":[2,0,0]}`: {Offset: player.Transform{X: 3}},
		`{"state":"away","since_ms":1000,"odometry":[2,0,0]}`:                    {IsUnknown: true},
		`{"lost":true,"state":"resting","since_ms":100000}`:                      {},
	} {
		var stored Memory
		if err := json.Unmarshal([]byte(record), &stored); err != nil {
			t.Fatal(err)
		}
		var tracker Tracker
		tracker.Restore(stored)
		got, _ := tracker.Take(Sample{Start: player.Transform{X: -1}}.at(103))
		if got != want || stored.IsLost && tracker.Status().Doubt != Reset {
			t.Errorf("%s: got %+v and %+v, want %+v", record, got, tracker.Status(), want)
		}
	}
}

func TestPassingCorrectionEndsNoDoubt(t *testing.T) {
	var tracker Tracker
	take := func(seconds, odometry, correction float64) Pose {
		sample := alongX(odometry, 0).at(seconds)
		sample.Localizer = OptionalLocalizer
		sample.HasFix = true
		sample.Fix.X = correction
		pose, _ := tracker.Take(sample)
		return pose
	}
	take(100, 5, 1)
	for i, correction := range []float64{6, 6, 1, 1, 1, 1, 1, 1, 1, 1} { // tf is zeroed after the topic
		if pose := take(100.1+float64(i)/10, 0, correction); !pose.IsUnknown {
			t.Fatalf("reading %d has the pose %+v", i, pose)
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

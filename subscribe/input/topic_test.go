package input

import (
	"math"
	"testing"

	"callboard/player"
)

// TestTopicOnSteppedClock stamps messages with a simulated clock that advances 10 times a second.
func TestTopicOnSteppedClock(t *testing.T) {
	for _, tt := range []struct {
		name    string
		arrival func(i int) float64
		expires bool
	}{
		{"10 Hz, with jitter around the clock's steps", func(i int) float64 { return 0.1*float64(i) + []float64{0.002, 0.002, -0.002}[i%3] }, true},
		{"a burst within one step", func(i int) float64 { return 0.01 + 0.001*float64(i) }, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			record := &Record{Live: true}
			topic := &Input{Topic: true, Sparse: true}
			record.Add(topic)
			for i := range 30 {
				arrival := 100 + tt.arrival(i)
				record.Take(topic, math.Floor(arrival*10)/10, arrival)
				left := record.Expiry(topic, Need{}).Left
				if i >= 12 && (left <= 0 || (left < 1) != tt.expires) {
					t.Fatalf("message %d stays current for %v s", i, left)
				}
			}
		})
	}
}

// TestEventTopicsRest sends messages at an even rate, as AMCL does while the robot moves.
func TestEventTopicsRest(t *testing.T) {
	for topic, rests := range map[player.Topic]bool{
		{Name: "/r1/amcl_pose", Type: "geometry_msgs/msg/PoseWithCovarianceStamped"}: true,
		{Name: "/r1/ekf_pose", Type: "geometry_msgs/msg/PoseWithCovarianceStamped"}:  false,
		{Name: "/rosout", Type: "rcl_interfaces/msg/Log"}:                            true,
		{Name: "/rosout_agg", Type: "rosgraph_msgs/Log"}:                             true,
	} {
		record := &Record{Live: true}
		in := &Input{Topic: true, Sparse: true}
		in.Describe(&topic)
		record.Add(in)
		for i := range 100 {
			now := 100 + 0.2*float64(i)
			record.Take(in, now, now)
		}
		record.Advance(200)
		if current := record.Expiry(in, Need{}).Current(); current != rests {
			t.Errorf("%s: current after a rest is %v", topic.Name, current)
		}
		if record.Expiry(in, Need{Timeout: 10}).Current() {
			t.Errorf("%s ignores a timeout", topic.Name)
		}
	}
}

// Eight nodes report at the same moment, once a second.
func TestDiagnosticsInBurstsStayCurrent(t *testing.T) {
	record := &Record{Live: true}
	in := &Input{Topic: true, Sparse: true}
	in.Describe(&player.Topic{Name: "/diagnostics", Type: "diagnostic_msgs/msg/DiagnosticArray"})
	record.Add(in)
	for second := 100.0; second < 120; second++ {
		for node := range 8 {
			now := second + 0.002*float64(node)
			record.Take(in, now, now)
		}
		if left := record.Expiry(in, Need{}).Left; left < 1 {
			t.Fatalf("the burst at %v s stays current for %v s", second, left)
		}
	}
	record.Advance(124)
	if record.Expiry(in, Need{}).Current() {
		t.Error("it never falls silent")
	}
}

func TestUnevenEventsHaveNoRate(t *testing.T) {
	record := &Record{Live: true}
	in := &Input{Topic: true, Sparse: true}
	record.Add(in)
	for _, now := range []float64{100.1, 103.7, 106.3, 107.3, 115.3, 119} {
		record.Take(in, now, now)
	}
	if in.HasRate() {
		t.Error("three similar gaps among five show a rate")
	}
}

func TestForeignTopicDoesNotMoveTheClock(t *testing.T) {
	for _, ahead := range []float64{0.5, 8, -8} {
		record := &Record{Live: true}
		base := &Input{}
		foreign := Of(&player.Device{
			Addr:       player.Addr{Interf: player.InterfaceTopic},
			Annotation: player.Annotation{Topic: &player.Topic{Foreign: true}},
		})
		record.Add(base)
		record.Add(foreign)
		for i := range 30 {
			now := 100 + 0.1*float64(i)
			record.Take(base, now, now)
			stamp, _ := record.Take(foreign, now+ahead, now)
			clock, _ := record.Clock()
			if clock != now || base.Offset() != 0 || math.Abs(stamp+foreign.Offset()-now) > MaxLag {
				t.Fatalf("%v s ahead, at %v: the clock is %v, and the offsets are %v and %v", ahead, now, clock, base.Offset(), foreign.Offset())
			}
		}
	}
}

// Windows and `for` would never end on a clock that stands still.
func TestForeignTopicAdvancesTheClockOfARobotWithOnlyEvents(t *testing.T) {
	for _, c := range []struct{ start, ahead float64 }{{100, 8}, {150, 0}} {
		record := &Record{Live: true}
		button := &Input{Topic: true, Sparse: true}
		foreign := &Input{Topic: true, Sparse: true, isForeign: true}
		second := &Input{Topic: true, Sparse: true, isForeign: true}
		record.Add(button)
		record.Add(foreign)
		record.Add(second)
		record.Take(button, 100, 100)
		for now := c.start; now <= c.start+5; now += 0.25 {
			record.Take(foreign, now+c.ahead, now)
			record.Take(second, now+c.ahead, now)
		}
		if clock, _ := record.Clock(); clock != c.start+5 {
			t.Errorf("%+v: the clock is %v, want %v", c, clock, c.start+5)
		}
	}
}

// A congested link delays a topic's messages, and makes them uneven.
func TestLateTopicStaysStaleWithoutItsRate(t *testing.T) {
	record := &Record{Live: true}
	topic := &Input{Topic: true, Sparse: true}
	record.Add(topic)
	now := 100.0
	for range 30 {
		now += 0.1
		record.Take(topic, now, now)
	}
	now += 5
	sendUnevenly := func(i int, delay float64) {
		now += []float64{0.1, 0.3, 0.1, 0.1, 0.4, 0.2, 0.1, 0.5}[i%8]
		record.Take(topic, now-delay, now)
	}
	for i := range 200 {
		sendUnevenly(i, 5)
		if record.Expiry(topic, Need{}).Current() {
			t.Fatalf("late message %d is current", i)
		}
	}
	sendUnevenly(0, 0)
	if !record.Expiry(topic, Need{}).Current() {
		t.Error("a message that is on time is not current")
	}
}

// A detector sends evenly while it sees something, and stamps each event with its image's time.
func TestOneLateEventLongAfterABurstIsCurrent(t *testing.T) {
	record := &Record{Live: true}
	topic := &Input{Topic: true, Sparse: true}
	record.Add(topic)
	now := 100.0
	for range 7 {
		now += 0.1
		record.Take(topic, now, now)
	}
	for i := range 30 {
		now += []float64{1, 9, 3, 27, 0.4}[i%5]
		record.Take(topic, now, now)
	}
	record.Take(topic, now+5, now+5.8)
	if left := record.Expiry(topic, Need{}).Left; !math.IsInf(left, 1) {
		t.Errorf("the event expires in %v s", left)
	}
}

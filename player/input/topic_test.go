package input

import (
	"math"
	"testing"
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

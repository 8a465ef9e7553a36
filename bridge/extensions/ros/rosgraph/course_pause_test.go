package rosgraph

import (
	"testing"

	"callboard/player"
)

func TestPauseSuspendsTheProgressTimeout(t *testing.T) {
	c := course{target: player.Transform{X: 5}, frame: inOdometry, pausedBy: []string{"brake"}}
	const resumesAt = 50
	for second := 1; second <= resumesAt+progressTime; second++ {
		_, err := c.advance(fix{time: float64(second)}, 1)
		if timedOut := second == resumesAt+progressTime; (err != nil) != timedOut {
			t.Fatalf("after %d s: %v", second, err)
		}
		if second == resumesAt {
			c.pausedBy = nil
		}
	}
}

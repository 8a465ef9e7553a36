package condition

import (
	"fmt"
	"strings"
	"testing"

	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// amid puts the robot at the origin, and others on the x axis.
func amid(e *Env, xs ...float64) {
	poses := make([]proximity.Pose, 1)
	for i, x := range xs {
		poses = append(poses, proximity.Pose{Robot: fmt.Sprint("r", i), X: x})
	}
	*e.Nearest = view.NewNearest(proximity.NewFrame(0, poses, nil, false), 0)
}

func TestProximityErrors(t *testing.T) {
	for text, want := range map[string]string{
		`occupancy("nowhere") > 1`:             "unknown zone",
		`occupancy(robot) > 1`:                 "`occupancy` takes the name of a zone",
		`distance_to(2) < 1`:                   "takes strings",
		`neighbours() > 1`:                     "expected `neighbours(r, \"pattern\")`",
		`neighbours(1, 2) > 1`:                 "a name pattern",
		`neighbours(1, "[") > 1`:               "malformed pattern",
		`any(laser.ranges, neighbours(#) > 1)`: "too expensive",
		`age(nearest) > 1`:                     "name of an interface",
	} {
		if _, err := newCompiler(t).Condition(text); err == nil || !strings.Contains(err.Message, want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

package judge

import (
	"fmt"
	"math"
	"slices"
)

// neverCoverage is the default coverage that a Never rule needs on each robot.
const neverCoverage = 0.9

// RequiredCoverage returns the share of each robot's time for which a rule must be tested to pass.
// A minimum that is given applies to all rules. By default only Never needs one, because
// a single reading proves Eventually.
func RequiredCoverage(expect Expect, minimum *float64) float64 {
	switch {
	case minimum != nil:
		return *minimum
	case expect == Never:
		return neverCoverage
	}
	return 0
}

// RobotCoverage is the share of one robot's time, from 0 to 1, in which a rule was tested or its window was filling.
type RobotCoverage struct {
	Robot string
	Share float64
}

// lowerTo keeps the first robot with the lowest share.
func (c *RobotCoverage) lowerTo(other RobotCoverage) {
	if c.Robot == "" || other.Share < c.Share {
		*c = other
	}
}

// weakestRobot returns a rule's Result.Weakest.
func (c *Criteria) weakestRobot(rule int, robots []*Robot, lengths lengths) (weakest RobotCoverage) {
	for i, r := range robots {
		if r.monitor.watches[rule].probe == nil {
			continue
		}
		own := c.coverage(rule, robots[i:i+1], lengths)
		share := own.Share + own.Filling
		if c.excusesMissing {
			readable, hasMessages := r.blindness(rule, lengths).readableShare()
			if !hasMessages {
				continue
			}
			share = readable
		}
		if own.Share == 0 { // a window that never filled has tested nothing
			share = 0
		}
		weakest.lowerTo(RobotCoverage{Robot: r.name, Share: math.Round(share*1e9) / 1e9})
	}
	return weakest
}

// RequireCoverage turns a pass into an error if any robot has less than the RequiredCoverage.
func (r *Result) RequireCoverage(minimum *float64) {
	required := RequiredCoverage(r.Rule.Expect, minimum)
	if r.Outcome != Pass || r.Weakest.Share >= required {
		return
	}
	own := Coverage{Share: r.Weakest.Share}
	own.Blind = slices.DeleteFunc(slices.Clone(r.Coverage.Blind), func(b Blind) bool {
		return b.Robot != r.Weakest.Robot || b.IsFilling && own.Share > 0
	})
	r.Outcome = Error
	r.Reason = fmt.Sprintf("its coverage is %s for %s, below %.6g %%: %s", own.Percent(), r.Weakest.Robot, 100*required, own.Summary())
}

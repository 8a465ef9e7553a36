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

// weakestRobot returns the first of the selected robots that have the lowest coverage of a rule.
func (c *Criteria) weakestRobot(rule int, robots []*Robot, lengths lengths) (weakest RobotCoverage) {
	for i, r := range robots {
		if r.monitor.watches[rule].probe == nil {
			continue
		}
		own := c.coverage(rule, robots[i:i+1], lengths)
		share := math.Round((own.Share+own.Filling)*1e9) / 1e9
		if own.Share == 0 { // a window that never filled has tested nothing
			share = 0
		}
		if weakest.Robot == "" || share < weakest.Share {
			weakest = RobotCoverage{Robot: r.name, Share: share}
		}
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

package judge

import (
	"fmt"
	"math"
	"slices"

	"callboard/subscribe/condition"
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

// readableShare returns the share of one robot's time outside its gaps of lost or unreadable messages.
// Those causes have half of each gap; see watch.miss.
func (c Coverage) readableShare() float64 {
	var blind, unreadable float64 // s
	for _, b := range c.Blind {
		blind += b.Seconds
		if b.Code == condition.Unreadable || b.Code == condition.Lost {
			unreadable += b.Seconds
		}
	}
	if unreadable == 0 {
		return 1
	}
	return 1 - (1-c.Share)*2*unreadable/blind
}

// weakestRobots returns a rule's Result.Weakest and Result.WeakestComplete.
func (c *Criteria) weakestRobots(rule int, robots []*Robot, lengths lengths) (weakest, weakestComplete RobotCoverage) {
	for i, r := range robots {
		if r.monitor.watches[rule].probe == nil {
			continue
		}
		own := c.coverage(rule, robots[i:i+1], lengths)
		share := math.Round((own.Share+own.Filling)*1e9) / 1e9
		if own.Share == 0 { // a window that never filled has tested nothing
			share = 0
		}
		weakest.lowerTo(RobotCoverage{Robot: r.name, Share: share})
		if lacksEnd := slices.Contains(r.monitor.missed, condition.Lost); !lacksEnd {
			weakestComplete.lowerTo(RobotCoverage{Robot: r.name, Share: share / max(share, own.readableShare(), minMissed)})
		}
	}
	return weakest, weakestComplete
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

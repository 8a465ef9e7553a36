package judge

import (
	"math"
	"slices"
)

// WorldVerdicts judges each world of a run by itself, by name. A world whose recording ends
// early still lacks the rest of the run.
func WorldVerdicts(c *Criteria, robots []*Robot, end float64) map[string]Verdict {
	lengths := runLengths(robots)
	byWorld := map[string][]*Robot{}
	for _, r := range robots {
		byWorld[r.presence.World] = append(byWorld[r.presence.World], r)
	}
	verdicts := map[string]Verdict{}
	for world, own := range byWorld {
		verdicts[world] = c.verdict(own, lengths, endOfWorld(own, end))
	}
	for i := range c.rules {
		if !c.selectsAny(i, robots) { // that remains an error in each world
			continue
		}
		for world, own := range byWorld {
			if !c.selectsAny(i, own) {
				verdicts[world].Rules[i] = Result{Rule: c.rules[i], Outcome: Skip, Reason: "it selects no robot of this world"}
			}
		}
	}
	return verdicts
}

func (c *Criteria) selectsAny(rule int, robots []*Robot) bool {
	return slices.ContainsFunc(robots, func(r *Robot) bool { return c.subs[rule].WantsRobot(r.name) })
}

// endOfWorld returns the last time of a world's robots, in s. Each world has its own clock.
func endOfWorld(robots []*Robot, endOfRun float64) float64 {
	end := math.Inf(-1)
	for _, r := range robots {
		if last := r.monitor.now.shown; last > end {
			end = last
		}
	}
	if math.IsInf(end, -1) {
		return endOfRun
	}
	return min(round(end), endOfRun)
}

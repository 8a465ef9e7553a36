package judge

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"callboard/internal/sorting"
	"callboard/subscribe/condition"
)

// startTime is how long, in s, a robot's first readings may take without a warning.
const startTime = 1

// Percent returns the share as a percentage. Only full coverage is "100 %", and only none "0 %".
func (c Coverage) Percent() string {
	if c.Share > 0 && c.Share < 0.001 {
		return "<0.1 %"
	}
	return fmt.Sprintf("%g %%", math.Floor(c.Share*1000+1e-9)/10)
}

// Causes describes each cause with its robots, longest first. It leaves out the short wait
// for first readings, unless the condition was never tested.
func (c Coverage) Causes() (lines []string) {
	type group struct {
		cause   string
		robots  []string
		seconds float64 // the most of one robot
	}
	var groups []*group
	byCause := map[string]*group{}
	for _, b := range c.Blind {
		if c.Share > 0 && b.Seconds <= startTime && (b.Code == condition.NoReading || b.Code == condition.NoPose) {
			continue
		}
		g := byCause[b.Cause]
		if g == nil {
			g = &group{cause: b.Cause}
			groups, byCause[b.Cause] = append(groups, g), g
		}
		g.robots, g.seconds = append(g.robots, b.Robot), max(g.seconds, b.Seconds)
	}
	sorting.SortStableFunc(groups, func(a, b *group) int { return cmp.Compare(b.seconds, a.seconds) })
	for _, g := range groups {
		const named = 3
		robots, most := strings.Join(g.robots[:min(len(g.robots), named)], ", "), ""
		if len(g.robots) > named {
			robots += fmt.Sprintf(" and %d more", len(g.robots)-named)
		}
		if len(g.robots) > 1 {
			most = "up to "
		}
		seconds := strconv.FormatFloat(math.Ceil(g.seconds*1000-1e-6)/1000, 'f', -1, 64)
		lines = append(lines, fmt.Sprintf("%s (%s; %s%s s)", g.cause, robots, most, seconds))
	}
	return lines
}

// Summary describes the main cause.
func (c Coverage) Summary() string {
	if lines := c.Causes(); len(lines) > 0 {
		return lines[0]
	}
	if len(c.Blind) > 0 {
		return c.Blind[0].Cause + " at the start"
	}
	return "it selects no robot"
}

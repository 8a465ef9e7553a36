package query

import (
	"fmt"
	"slices"

	"callboard/subscribe"
)

// Commanded takes a motion that was sent to the robot, or with false a stop.
func (r *Robot) Commanded(motion bool) {
	if r.session != nil {
		r.session.Commanded(motion)
	}
}

// JumpWarnings reports unexplained jumps in odometry, if a condition uses the world frame.
func (q *Query) JumpWarnings(robots []*Robot) []string {
	robots = slices.DeleteFunc(slices.Clone(robots), func(r *Robot) bool { return r.session == nil || r.session.Jumps().Count == 0 })
	if len(robots) == 0 || !slices.ContainsFunc(q.all, (*subscribe.Subscription).UsesWorldFrame) {
		return nil
	}
	count := 0
	for _, r := range robots {
		count += r.session.Jumps().Count
	}
	example := robots[0].session.Jumps()
	return []string{fmt.Sprintf("jumps in odometry, after which poses may be wrong: %d, such as %.1f m by %q at %.3f s",
		count, example.Distance, robots[0].name, example.Time)}
}

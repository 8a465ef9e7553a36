package blind

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// Limits of a Summary.
const (
	summaryCauses = 10
	summaryRobots = 5
)

// Summary is a subscription's blindness, shortened for lists.
type Summary struct {
	Robots int     `json:"robots"` // how many are blind
	Causes []Cause `json:"causes"` // the first 10
}

// Cause is a cause with its first 5 robots.
type Cause struct {
	protocol.BlindCause
	Count int `json:"count"` // of all its robots
}

// Summarize shortens causes. It returns nil if there are none.
func Summarize(causes []protocol.BlindCause) *Summary {
	if len(causes) == 0 {
		return nil
	}
	s := &Summary{}
	for _, c := range causes {
		count := len(c.Robots)
		if s.Robots += count; len(s.Causes) < summaryCauses {
			c.Robots = slices.Clone(c.Robots[:min(count, summaryRobots)])
			s.Causes = append(s.Causes, Cause{c, count})
		}
	}
	return s
}

// digest identifies a list of causes. The zero value is the empty list.
type digest [16]byte

// class is the subscriptions that are blind for the same robots for the same reasons.
type class struct {
	key             string
	sub             *subscribe.Subscription // any of them
	skipped         ClientID                // whose they all are, if a skip makes that client blind; else 0
	candidates      []string                // sorted; nil: all robots
	compared, named []string                // see condition.Terms.Others
	members         map[*member]struct{}

	fleet     *fleet // that the rest describes; nil: none yet
	digest    digest
	summary   *Summary
	counts    map[string]int // of robots, by cause
	unsettled bool           // a robot is starting or unknown
}

func (c *class) names(f *fleet) []string {
	if c.candidates != nil {
		return c.candidates
	}
	return f.names
}

// brokerBehind is what subscriptions lack while a robot's readings wait for its broker.
var brokerBehind = condition.Lack{Cause: condition.Stale}

// IsOnlyDelay reports whether a cause says that the robots' broker is behind, and that they lack nothing else.
func IsOnlyDelay(c protocol.BlindCause) bool {
	return condition.Lack{Cause: condition.Cause(c.Cause), Of: c.Of} == brokerBehind
}

// lack returns what a robot lacks. unsettled reports that this may be due to a start-up.
// A broker that is behind hides no other cause, because waits do not end for it.
func (c *class) lack(f *fleet, name string) (l condition.Lack, unsettled bool) {
	l, unsettled = c.inputLack(f, name)
	r := f.robots[name]
	isDelayed := r != nil && r.Behind && c.sub.WantsRobot(name) && !c.sub.Excludes(name)
	if isDelayed && l == (condition.Lack{}) {
		return brokerBehind, unsettled
	}
	return l, unsettled
}

func (c *class) inputLack(f *fleet, name string) (l condition.Lack, unsettled bool) {
	if !c.sub.WantsRobot(name) {
		return l, false
	}
	r := f.robots[name]
	if r != nil {
		l = c.lackOf(f, r)
	} else if _, named := slices.BinarySearch(c.candidates, name); named {
		l.Cause = condition.Away
	}
	if l == (condition.Lack{}) || c.sub.Excludes(name) {
		return condition.Lack{}, false
	}
	if r == nil || !r.Starting || l == skippedTests || l == skippedWindow {
		return l, r == nil || l.Cause == condition.OtherRobot && f.robots[l.Of] == nil
	}
	before := f.before[name]
	switch {
	case before == nil:
		return condition.Lack{}, true
	case followsReadings(l): // the earlier cause has ended
		return l, false
	}
	return c.lackOf(f, before), true
}

// followsReadings reports whether only a robot's readings can have shown a lack.
func followsReadings(l condition.Lack) bool {
	switch l.Cause {
	case condition.Filling, condition.NoSample, condition.NoValue, condition.Unseen, condition.Failed:
		return true
	}
	return false
}

func (c *class) lackOf(f *fleet, r *Robot) condition.Lack {
	switch {
	case r.Silent:
		return condition.Lack{Cause: condition.Silent}
	case r.Away:
		return condition.Lack{Cause: condition.Away}
	case r.Resetting, c.sub.OnTicks() && f.resetting[r.World]: // one robot's pose suspends the ticks of all
		return condition.Lack{Cause: condition.Resetting}
	}
	if l := cmp.Or(c.sub.SupplyLack(r.Name, &r.Supply), r.skipLack(c.skipped, c.sub)); l != (condition.Lack{}) || !c.sub.OnTicks() {
		return l
	}
	if _, unplaced := slices.BinarySearch(r.Unplaced, r.Name); unplaced {
		return condition.Lack{Cause: condition.NoPose}
	}
	for _, other := range r.Unplaced {
		if len(c.compared) > 0 && subscribe.MatchesAny(c.compared, other) && !f.starting(other) {
			return condition.Lack{Cause: condition.OtherRobot, Of: other}
		}
	}
	for _, pattern := range c.named {
		if !f.hasTarget(r, pattern) {
			return condition.Lack{Cause: condition.OtherRobot, Of: pattern}
		}
	}
	return condition.Lack{}
}

// causes lists what the robots lack, in the order of each cause's first robot.
func (c *class) causes(f *fleet) (all []protocol.BlindCause, unsettled bool) {
	all = []protocol.BlindCause{}
	index := map[condition.Lack]int{}
	canForget := func(robot string) bool {
		isAway := f.robots[robot] == nil || f.robots[robot].Away
		return isAway && !slices.Contains(c.named, robot)
	}
	for _, name := range c.names(f) {
		l, starting := c.lack(f, name)
		if unsettled = unsettled || starting; l == (condition.Lack{}) {
			continue
		}
		i, known := index[l]
		if !known {
			i, index[l] = len(all), len(all)
			all = append(all, protocol.BlindCause{Cause: string(l.Cause), Of: l.Of, Message: Describe(l, canForget)})
		}
		all[i].Robots = append(all[i].Robots, name)
	}
	return all, unsettled
}

// affected reports whether the change of some robots from c.fleet to f may matter.
func (c *class) affected(f *fleet, changed []string) bool {
	if c.sub.OnTicks() || 2*len(changed) >= len(c.names(f)) {
		return true
	}
	return slices.ContainsFunc(changed, func(name string) bool {
		old, wasUnsettled := c.lack(c.fleet, name)
		now, unsettled := c.lack(f, name)
		return old != now || wasUnsettled != unsettled
	})
}

// describe makes the class describe a fleet.
func (c *class) describe(f *fleet) {
	causes, unsettled := c.causes(f)
	c.digest, c.summary, c.counts, c.unsettled = digest{}, Summarize(causes), nil, unsettled
	if len(causes) == 0 {
		return
	}
	c.counts = map[string]int{}
	h := sha256.New()
	for _, cause := range causes {
		c.counts[cause.Cause] += len(cause.Robots)
		fmt.Fprintf(h, "%q %q %q %q\n", cause.Cause, cause.Of, cause.Message, cause.Robots)
	}
	c.digest = digest(h.Sum(nil))
}

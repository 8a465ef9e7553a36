package odometry

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"

	"callboard/bridge/config"
	"callboard/subscribe"
)

// Rule is a limit or latch that reads a pose.
type Rule struct {
	*config.Rule
	ID       string // changes with the rule
	Compares bool   // it reads the poses of other robots

	readsPlace bool // and not only how far the robot has moved
}

// Rules is immutable.
type Rules []Rule

// tokens matches strings, fields and names, so that only the last can equal a name.
var tokens = regexp.MustCompile(`"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|prev\.|\.?\w+`)

func mentions(expression string, names ...string) bool {
	return slices.ContainsFunc(tokens.FindAllString(expression, -1), func(token string) bool { return slices.Contains(names, token) })
}

// readsPose is narrower than Subscription.UsesWorldFrame, which includes every fleet function.
func readsPose(expression string) bool { return mentions(expression, "pose", "inside") }

func comparesPoses(sub *subscribe.Subscription) bool {
	for _, argument := range sub.Arguments() {
		if readsPose(argument.Text) {
			return true
		}
	}
	return mentions(sub.Spec.Condition, "nearest", "neighbours", "neighbors", "distance_to", "occupancy")
}

// FindRules returns the rules that read a pose. compiled has their conditions and bounds.
func FindRules(all []config.Rule, compiled []*subscribe.Subscription) (found Rules) {
	for i := range all {
		rule := Rule{Rule: &all[i]}
		if !rule.Restricts() || rule.Passive {
			continue
		}
		expressions := append([]string{rule.When}, rule.Judged().Bounds...)
		rule.Compares = slices.ContainsFunc(compiled, func(sub *subscribe.Subscription) bool {
			return slices.Contains(expressions, sub.Spec.Condition) && comparesPoses(sub)
		})
		rule.readsPlace = rule.Compares || slices.ContainsFunc(expressions, readsPose)
		if rule.readsPlace || mentions(rule.When, "moved") {
			digest := sha256.Sum256(fmt.Appendf(nil, "%q %q %v %v %v", rule.When, rule.Devices, rule.For, rule.Limit, rule.Latch))
			rule.ID = fmt.Sprintf("%s:%.8x", rule.Name, digest)
			found = append(found, rule)
		}
	}
	return found
}

// Of returns the rules that select a robot.
func (all Rules) Of(robot string) Rules {
	return slices.DeleteFunc(slices.Clone(all), func(r Rule) bool { return !subscribe.MatchesAny(r.Robots, robot) })
}

// Read reports whether any rule may read a robot's pose.
func (all Rules) Read(robot string) bool {
	return slices.ContainsFunc(all, func(r Rule) bool { return r.Compares || subscribe.MatchesAny(r.Robots, robot) })
}

func (all Rules) find(id string) *Rule {
	if i := slices.IndexFunc(all, func(r Rule) bool { return r.ID == id }); i >= 0 {
		return &all[i]
	}
	return nil
}

// Compare reports whether any rule reads the poses of other robots.
func (all Rules) Compare() bool {
	return slices.ContainsFunc(all, func(r Rule) bool { return r.Compares })
}

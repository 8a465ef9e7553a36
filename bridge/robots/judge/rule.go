// Package judge decides whether readings satisfy rules, and summarises measures of them.
// It is pure, and is the only place that defines an outcome. See DESIGN.md.
package judge

import (
	"fmt"

	"callboard/subscribe/input/freshness"
	"callboard/subscribe/protocol"
)

// Expect is what a rule requires of its condition.
type Expect string

// The requirements.
const (
	Never      Expect = "never"      // it must not hold for any robot
	Eventually Expect = "eventually" // it must hold at least once for each robot
)

// Rule is a requirement on a run.
type Rule struct {
	Name    string   // unique among the rules
	When    string   // the condition
	Expect  Expect   // "": it cannot be broken
	Robots  []string // patterns; default all
	Devices []string // patterns; default all
	For     float64  // s for which the condition must stay true; default 0
	Timeout float64  // s for which a reading is current; default: by its device's period
	Named   bool     // a user has chosen Name, so it stands for the rule in messages

	// Timeouts replaces Timeout for some inputs, by device ("laser:1"), interface, kind ("custom") or topic.
	Timeouts map[string]float64
	// Limits says that it restricts the robot. It then holds until readings show it false, and
	// a recorded pause blinds it.
	Limits bool
	// Bounds are the numeric expressions of its limit. While it holds, their inputs are its own.
	Bounds []string
	Action Action
}

func (r *Rule) freshness() freshness.Policy {
	return freshness.Policy{Timeout: r.Timeout, Timeouts: r.Timeouts, Limits: r.Limits, Latches: r.Action.Latch}
}

// String returns the rule as the flags --never and --eventually state it, or else its name.
func (r Rule) String() string {
	if r.Named {
		return r.Name
	}
	if r.Expect == "" {
		return "rule " + r.Name
	}
	return string(r.Expect) + " " + r.When
}

// Subscription returns the subscription that notifies when the rule's condition begins or ceases to hold.
func (r Rule) Subscription() protocol.Subscription {
	return protocol.Subscription{ID: r.Name, Condition: r.When, Robots: r.Robots, Devices: r.Devices, For: r.For, Trigger: protocol.TriggerChange}
}

// Rules returns a copy of r for each condition, named "never-1" and so on.
func (r Rule) Rules(never, eventually []string) (all []Rule) {
	add := func(expect Expect, conditions []string) {
		for i, text := range conditions {
			r.Name, r.When, r.Expect = fmt.Sprintf("%s-%d", expect, i+1), text, expect
			all = append(all, r)
		}
	}
	add(Never, never)
	add(Eventually, eventually)
	return all
}

package condition

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"callboard/subscribe/proximity"
	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// FleetCall is a call of other or of a fleet_ function. It is immutable.
type FleetCall struct {
	Argument Argument

	function  string
	robots    string // the name or pattern; "" for all
	ofNearest bool

	selection proximity.Selection
	key       uint64
}

// FleetCalls returns the calls of fleet functions. Callers must not change them.
func (p *Program) FleetCalls() []*FleetCall {
	if p.fleet == nil {
		return nil
	}
	return *p.fleet
}

// Freshness returns that of the program's arguments, or "" if it has none.
func (p *Program) Freshness() string {
	if p.fleet == nil {
		return ""
	}
	return (*p.fleet)[0].Argument.Freshness
}

// withType completes a call whose argument has a type.
func (c FleetCall) withType(t Type) *FleetCall {
	c.Argument.Type = argumentTypeOf(t)
	c.selection = proximity.Selection{Argument: c.Argument.ID(), Pattern: c.robots}
	c.key = identify(fmt.Sprintf("%s %t %q %d", c.function, c.ofNearest, c.robots, c.selection.Argument))
	return &c
}

// Key is equal for equal calls, on any broker.
func (c *FleetCall) Key() uint64 { return c.key }

// noRobot is the value of other(nearest.robot, x) for a lone robot.
var noRobot = proximity.Value{Number: math.NaN()}

// otherValue evaluates other.
func (c *FleetCall) otherValue(n *view.Nearest) (*proximity.Value, proximity.Missing) {
	f, _ := n.Frame()
	switch {
	case !c.ofNearest:
		return f.ValueOf(c.robots, -1, c.selection.Argument)
	case n.Robot == "":
		return &noRobot, proximity.Missing{}
	}
	return f.ValueOf(n.Robot, n.IndexInFrame(), c.selection.Argument)
}

func (c *FleetCall) summary(n *view.Nearest) *proximity.Summary {
	f, _ := n.Frame()
	return f.Summarize(c.selection)
}

// missing returns what the call lacks at a tick.
func (c *FleetCall) missing(n *view.Nearest) proximity.Missing {
	if c.function == "other" {
		_, missing := c.otherValue(n)
		return missing
	}
	summary := c.summary(n)
	needsRobot := c.function == "fleet_avg" || c.function == "fleet_min" || c.function == "fleet_max"
	if summary.Missing.Reason == 0 && summary.Robots == 0 && needsRobot {
		return proximity.Missing{Reason: proximity.Absent, Robot: c.robots}
	}
	return summary.Missing
}

// Lack returns why the call has no value at a tick, or the zero Lack.
func (c *FleetCall) Lack(n *view.Nearest) Lack { return c.lackOf(c.missing(n)) }

// LateLack returns what the call would lack without the events from a backlog, or the zero Lack.
func (c *FleetCall) LateLack(n *view.Nearest) Lack {
	if c.function != "other" {
		return c.lackOf(c.summary(n).Late)
	}
	v, _ := c.otherValue(n)
	if v == nil || !v.Late {
		return Lack{}
	}
	return c.lackOf(proximity.Missing{Reason: proximity.Blind, Robot: cmp.Or(c.robots, n.Robot), Value: v})
}

// LateValue is the Why of a Lack if a robot's value has missed its tick.
const LateValue = "its readings arrive later than proximity.lateness allows"

func (c *FleetCall) lackOf(m proximity.Missing) Lack {
	l := Lack{Cause: OtherRobot, Of: m.Robot}
	switch m.Reason {
	case proximity.Absent:
		l.Why = "there is no such robot in this world" + declarationRemedy(m.Robot)
	case proximity.Unpublished:
		l.Why = Lack{Cause: Away}.String() + " (no reading from its publisher is current)"
	case proximity.Away:
		l.Why = Lack{Cause: Away}.String() + c.remedy(m.Robot, "if it is gone for good")
	case proximity.Unsent:
		l.Why = "no value of the argument has arrived; its broker may be unreachable"
	case proximity.Unheard:
		l.Of = "broker " + m.Robot
		l.Why = "its robots are not known yet"
	case proximity.Blind:
		if m.Value.Cause == proximity.LateCause {
			l.Why = LateValue
			break
		}
		inner := Lack{Cause: Cause(m.Value.Cause), Of: m.Value.Of, Why: m.Value.Why}
		if inner.Cause == Filling || inner.Cause == NoSample {
			return Lack{Cause: inner.Cause, Of: inner.Of + " on " + m.Robot, Why: inner.Why}
		}
		l.Why = inner.String()
		if inner.Cause == NoDevice {
			l.Why += c.deviceRemedy(m.Robot, m.Value.Missing)
		}
	default:
		return Lack{}
	}
	return l
}

// number evaluates a call that lacks nothing. True is 1.
func (c *FleetCall) number(n *view.Nearest) float64 {
	if c.function == "other" {
		v, _ := c.otherValue(n)
		return v.Number
	}
	switch summary := c.summary(n); c.function {
	case "fleet_avg":
		return summary.Sum / float64(summary.Robots)
	case "fleet_min":
		return summary.Min
	case "fleet_max":
		return summary.Max
	default:
		return summary.Sum
	}
}

func (c *FleetCall) truth(n *view.Nearest) bool { return c.number(n) == 1 }

func (c *FleetCall) text(n *view.Nearest) string {
	if c.function == "other" {
		v, _ := c.otherValue(n)
		return v.Text
	}
	return c.summary(n).First
}

// hasFleetValues reports whether all fleet functions of the program have a value.
func (p *Program) hasFleetValues(e *Env) bool {
	return e.Nearest != nil && !slices.ContainsFunc(*p.fleet, func(c *FleetCall) bool { return c.missing(e.Nearest).Reason != 0 })
}

// fleetLack returns the lack of the first fleet function without a value.
func (p *Program) fleetLack(e *Env) Lack {
	for _, c := range p.FleetCalls() {
		if l := c.Lack(e.Nearest); l.Cause != "" {
			return l
		}
	}
	return Lack{}
}

// fleetLookupName is the function that replaces a fleet function of some type. No text can spell it.
func fleetLookupName(t Type) string {
	if t == Int {
		return "fleet count"
	}
	return "fleet " + t.Name()
}

// fleetLookup returns the call that a resolved node looks up, or nil.
func fleetLookup(n node) *FleetCall {
	if k, ok := n.(*ast.CallNode); ok && len(k.Arguments) == 2 {
		if constant, ok := k.Arguments[1].(*ast.ConstantNode); ok {
			call, _ := constant.Value.(*FleetCall)
			return call
		}
	}
	return nil
}

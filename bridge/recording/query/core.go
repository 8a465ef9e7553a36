package query

import (
	"callboard/bridge/extensions/rules/core"
	"callboard/bridge/extensions/rules/judge"
)

// The robot core, which a Robot drives for a recording, and a broker for a live robot.
type (
	// Core is the state machine of one robot.
	Core = core.Robot
	// CoreConfig configures a live Core.
	CoreConfig = core.Config
	// Rulebook is the compiled rules of live robots.
	Rulebook = core.Rulebook
	// Ready is what a Core has decided.
	Ready = core.Ready
	// Event is something that has happened to a rule.
	Event = core.Event
	// RuleStatus describes one rule on one robot.
	RuleStatus = core.Status
	// Limit is the bound that a rule puts on a robot's velocity.
	Limit = core.Limit
	// Action is what a rule does to a robot.
	Action = judge.Action
	// Velocity has the bounds of a rule's limit.
	Velocity = judge.Velocity
	// Quantity is one of those.
	Quantity = judge.Quantity
)

// The kinds of Event.
const (
	Changed  = core.Changed
	Rose     = core.Rose
	Latched  = core.Latched
	Exceeded = core.Exceeded
	Blinded  = core.Blinded
	Sighted  = core.Sighted
)

// NewCore returns the core of a live robot that is away and has no rules.
func NewCore(config CoreConfig) *Core { return core.NewLive(config) }

// Core returns the state machine that the robot drives. Give it no readings of your own.
func (r *Robot) Core() *Core { return r.core }

// RuleMemory is what a Core keeps of its limits and latches across a restart.
type RuleMemory = core.RuleMemory

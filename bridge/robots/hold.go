package robots

import (
	"math"

	"callboard/bridge/config"
	"callboard/bridge/drive/motion"
	"callboard/bridge/robots/core"
)

// Hold is a rule that limits a robot at present.
type Hold struct {
	Rule  string
	Limit config.Limit
	Blind string // the input that the rule lacks; "": its condition holds

	Pauses   bool // it pauses goals instead of ending them
	Exceeded bool // with Pauses: the measured velocity is above the limit, or unknown
}

// fullStop is the limit of a latching rule that is blind.
var fullStop = config.Limit{Speed: new(0.0), Turn: new(0.0)}

// HoldOf returns a limit of the robot core as a Hold.
func HoldOf(l core.Limit) Hold {
	bound := func(v float64) *float64 {
		if math.IsInf(v, 1) {
			return nil
		}
		return new(v)
	}
	return Hold{
		Rule: l.Rule, Blind: l.Blind, Pauses: l.Pauses, Exceeded: l.Exceeded,
		Limit: config.Limit{Forward: bound(l.Forward), Backward: bound(l.Backward), Sideways: bound(l.Sideways), Speed: bound(l.Speed), Turn: bound(l.Turn)},
	}
}

// motionLimit takes computed bounds for 0.
func (h Hold) motionLimit() motion.Limit {
	bound := func(v *float64, expression string) float64 {
		switch {
		case expression != "":
			return 0
		case v == nil:
			return math.Inf(1)
		}
		return *v
	}
	l := &h.Limit
	return motion.Limit{
		Rule: h.Rule, Blind: h.Blind, Pauses: h.Pauses, Exceeded: h.Exceeded,
		Forward:  bound(l.Forward, l.Computed.Forward),
		Backward: bound(l.Backward, l.Computed.Backward),
		Sideways: bound(l.Sideways, l.Computed.Sideways),
		Speed:    bound(l.Speed, l.Computed.Speed),
		Turn:     bound(l.Turn, l.Computed.Turn),
	}
}

func limitsOf(holds []Hold) (all []motion.Limit) {
	for _, h := range holds {
		all = append(all, h.motionLimit())
	}
	return all
}

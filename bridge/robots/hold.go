package robots

import (
	"callboard/bridge/config"
	"callboard/subscribe/query"
)

// Hold is a rule that limits a robot at present.
type Hold struct {
	Rule  string
	Limit config.Limit
	Blind string // the input that the rule lacks; "": its condition holds
}

// Holds returns the rules that limit a robot, given their states by index.
func Holds(rules []config.Rule, state func(rule int) query.RuleState) (holds []Hold) {
	for i := range rules {
		if s := state(i); rules[i].Limits(s) {
			holds = append(holds, Hold{rules[i].Name, *rules[i].Limit, s.Lack.String()})
		}
	}
	return holds
}

// restrict replaces the limits in force. It does not block.
func (p *pilot) restrict(holds []Hold) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.holds = holds
}

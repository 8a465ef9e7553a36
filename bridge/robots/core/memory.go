package core

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"callboard/bridge/robots/judge"
	"callboard/subscribe"
)

// RuleMemory is what readings cannot restore of a live robot's limits and latches. Its JSON is stored.
type RuleMemory struct {
	// Holding has the time in s, Unix, since when each true rule has been so, by its identity.
	Holding map[string]float64 `json:"holding,omitempty"`
	// Counting has the identities of the latching rules that wait for their `for`.
	Counting []string                     `json:"counting,omitempty"`
	Windows  map[string][]subscribe.Trace `json:"windows,omitempty"`
}

// storedIdentity changes with a rule's name or condition.
func (s *ruleSet) storedIdentity(i int) string {
	r := &s.records[i]
	if r.identity == "" {
		rule := &s.rules[i]
		r.identity = fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", rule.Name, rule.When, rule.Devices)))
	}
	return r.identity
}

// SaveRules returns the robot's RuleMemory, or nil if it is empty.
func (r *Robot) SaveRules() *RuleMemory {
	if r.session == nil {
		return nil
	}
	r.config.Exclusion.Lock()
	defer r.config.Exclusion.Unlock()
	memory := RuleMemory{Windows: subscribe.Traces(r.session)}
	for i := range r.rules.records {
		rule := &r.rules.rules[i]
		if record := &r.rules.records[i]; rule.Limits && record.State.Holds {
			if memory.Holding == nil {
				memory.Holding = map[string]float64{}
			}
			memory.Holding[r.rules.storedIdentity(i)] = record.heldSince
		}
		if judge.IsCounting(r.monitor, i) {
			memory.Counting = append(memory.Counting, r.rules.storedIdentity(i))
		}
	}
	if len(memory.Holding)+len(memory.Counting)+len(memory.Windows) == 0 {
		return nil
	}
	return new(memory)
}

// RestoreRules continues the rules that are unchanged since SaveRules.
func (r *Robot) RestoreRules(memory *RuleMemory) {
	if r.session == nil {
		return
	}
	outdated := subscribe.RestoreTraces(r.session, memory.Windows)
	r.step(func() {
		judge.AwaitTests(r.monitor, outdated)
		for i := range r.rules.records {
			if r.rules.records[i].selected && r.rules.rules[i].Limits {
				r.rules.restore(i, memory, r.config.Clock())
			}
		}
	})
}

func (s *ruleSet) restore(i int, memory *RuleMemory, now float64) {
	identity := s.storedIdentity(i)
	if slices.Contains(memory.Counting, identity) {
		judge.RestoreCountdown(s.monitor, i)
	}
	since, held := memory.Holding[identity]
	if !held || !judge.RestoreLimit(s.monitor, i) {
		return
	}
	s.records[i].heldSince = since
	s.records[i].isInherited = true
	state, _ := s.monitor.State(i)
	s.enter(i, state, now)
}

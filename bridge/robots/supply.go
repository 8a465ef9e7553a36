package robots

import (
	"callboard/bridge/robots/blind"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// SupplyChanges counts the readings, descriptions and ends of allowances that may have changed
// Supplies. So may each Event.
func (r *Robots) SupplyChanges() uint64 { return r.supplyChanges.Load() }

func (r *Robots) sighted(view.Sight) { r.supplyChanges.Add(1) }

// Supplies returns what each robot supplies to conditions. It waits for readings that are
// being tested.
func (r *Robots) Supplies() []blind.Robot {
	all := r.now()
	out := make([]blind.Robot, len(all.names))
	for i, name := range all.names {
		out[i] = all.byName[name].supply()
	}
	return out
}

func (r *robot) supply() blind.Robot {
	s := r.session
	s.testing.Lock()
	defer s.testing.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	out := blind.Robot{Name: r.name, World: s.server.World, Supply: r.matching.Supply(), Away: r.state != protocol.RobotUp, Silent: r.mute}
	out.Resetting = r.suspension.isReported
	out.SkippedKeys = r.matching.Skipped()
	out.Starting = s.now()-r.since < blind.Allowance.Seconds() && !out.Silent && (!out.Away || r.matching.Stats().Readings == 0)
	r.startingUntil = 0
	if out.Starting {
		r.startingUntil = r.since + blind.Allowance.Seconds()
	}
	return out
}

// reviewStart counts the end of a robot's allowance as a change. It requires the testing lock.
func (r *robot) reviewStart(now float64) {
	if r.startingUntil != 0 && now >= r.startingUntil {
		r.startingUntil = 0
		r.session.owner.supplyChanges.Add(1)
	}
}

package pilot

import (
	"time"

	"callboard/bridge/drive/holds"
	"callboard/bridge/robots/explain"
)

// AddFacts adds what the pilot knows of the robot's motion.
func AddFacts(p *Pilot, facts *explain.Facts) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	state := p.machine.HoldState()
	facts.Live = &explain.Live{Now: now, Account: p.machine.Account(now), IsTaken: state.Taken, MotorsOff: p.motorsOff.Load()}
	for _, hold := range state.Holds {
		if hold.Rule != "" {
			facts.Latches = append(facts.Latches, hold.Rule)
		}
	}
	if others := state.Holds.Select(func(h holds.Hold) bool { return h.Rule == "" }); others != nil {
		facts.Live.Holds = others.Describe(p.now())
	}
}

package subscribe

import (
	"callboard/subscribe/condition"
	"callboard/subscribe/internal/health"
)

// noteFleetLacks notes the calls of fleet functions that lacked a value at the latest tick.
func noteFleetLacks(lacks *health.Conditions, d *demand, t *ticker) {
	if !t.frames.Selected || t.frames.Now == nil {
		return
	}
	for _, call := range d.calls {
		lack := call.value.Lack(t.frames.Now)
		hasGap := lack.Cause == condition.Filling && !lack.IsFilling()
		if lack.Cause == condition.OtherRobot || hasGap {
			health.NoteFault(&lacks.Fleet, call.id, lack)
		}
	}
}

// fleetLack returns what the condition's fleet functions lack at a robot's ticks.
func (s *Subscription) fleetLack(from *Supply) condition.Lack {
	for _, call := range s.program.FleetCalls() {
		if lack := from.Fleet[call.Key()]; lack.Cause != "" {
			return lack
		}
	}
	return condition.Lack{}
}

// fleetKeys identifies the condition's fleet functions.
func (s *Subscription) fleetKeys() (keys []uint64) {
	for _, call := range s.program.FleetCalls() {
		keys = append(keys, call.Key())
	}
	return keys
}

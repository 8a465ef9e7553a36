package subscribe

import (
	"callboard/subscribe/condition"
)

// fleetOutage is a call of a fleet function that has no value, as Review has seen it.
type fleetOutage struct {
	since    float64        // s, from when its lack has differed from the reported one
	reported condition.Lack // the zero value until it has lasted
}

// reviewFleet follows which fleet functions lacked a value at the latest tick.
func (s *Session) reviewFleet(now float64) {
	old := s.fleetOutages
	s.fleetOutages = nil
	if t := s.ticker; t != nil && t.selected && t.now != nil {
		for _, call := range s.demand.calls {
			lack := call.value.Lack(t.now)
			if lack.Cause != condition.OtherRobot { // a window that is filling is not reported
				continue
			}
			outage, lasts := old[call.id]
			delete(old, call.id)
			s.continueFleetOutage(call.id, outage, lasts, lack, now)
		}
	}
	for _, ended := range old {
		if ended.reported.Cause != "" {
			s.supplyChanged()
		}
	}
}

func (s *Session) continueFleetOutage(call uint64, o fleetOutage, lasts bool, lack condition.Lack, now float64) {
	switch {
	case !lasts || o.reported == lack:
		o.since = now
	case now-o.since >= reportAfter-slack:
		o = fleetOutage{since: now, reported: lack}
		s.supplyChanged()
	}
	if s.fleetOutages == nil {
		s.fleetOutages = map[uint64]fleetOutage{}
	}
	s.fleetOutages[call] = o
}

// fleetLacks returns Supply.Fleet.
func (s *Session) fleetLacks() map[uint64]condition.Lack {
	lacks := map[uint64]condition.Lack{}
	for call, outage := range s.fleetOutages {
		if outage.reported.Cause != "" {
			lacks[call] = outage.reported
		}
	}
	return lacks
}

// fleetLack returns what the condition's fleet functions lack at a robot's ticks.
func (s *Subscription) fleetLack(from *Supply) condition.Lack {
	for _, call := range s.program.FleetCalls() {
		if from.Fleet == nil {
			return condition.Lack{Cause: condition.Failed, Of: "the robot's broker is too old for fleet functions"}
		}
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

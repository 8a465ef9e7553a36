package subscribe

import (
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// LateFleetLack returns a lack if a tick has found a condition false with an event from a backlog.
func LateFleetLack(s *Session, sub *Subscription, a *view.Arrival) condition.Lack {
	nearest, isTick := a.View.(*view.Nearest)
	if !isTick {
		return condition.Lack{}
	}
	for _, call := range sub.program.FleetCalls() {
		if lack := call.LateLack(nearest); lack.Cause != "" && !s.IsTrue(sub) {
			return lack
		}
	}
	return condition.Lack{}
}

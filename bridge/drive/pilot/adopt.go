package pilot

import (
	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/motion"
)

// Adopt adds a hold that another owner of the robot has made. It does not block. isStored reports
// whether the store has caught up with the robot's holds.
func (p *Pilot) Adopt(hold holds.Hold) (isStored func() bool) {
	p.config.Orders.Note(hold)
	p.update(func(m *motion.Machine) {
		if current := m.HoldState().Holds; !current.Has(hold) {
			m.SetHolds(p.config.Orders.Apply(p.name, current.With(hold)))
		}
	})
	return func() bool {
		state, _ := p.holdState()
		return !state.Storing && state.StoreErr == nil
	}
}

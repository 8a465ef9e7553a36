package pilot

import (
	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/planners"
	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/player/iface"
)

// Correct returns the payload of a reading as a broker passes it on: a planner's goal that the
// motion owner has ended is neither valid nor done. It does not modify payload.
func (r *Local) Correct(device player.Addr, payload any) any {
	report, isPlanner := payload.(*iface.PlannerData)
	if !isPlanner {
		return payload
	}
	return new(r.outcomes.Correct(device, *report))
}

// sharingDevices returns the devices of the drivers for which planners.SharesGoal holds.
func (r *Local) sharingDevices() []player.Addr {
	var devices []player.Addr
	for _, d := range r.devices {
		if planners.SharesGoal(d.Driver) {
			devices = append(devices, layout.Bare(d.Addr))
		}
	}
	return devices
}

// beginGoal notes a goal that was sent. It enables a planner that recall has disabled,
// unless the sender has paused it.
func (r *Local) beginGoal(c *motion.Command, body any) error {
	r.outcomes.Begin(c.Device, body)
	if c.Device.Interf != player.InterfacePlanner {
		for _, a := range r.sharingDevices() {
			r.outcomes.Begin(a, body)
		}
	}
	if program, paused := r.pausedBy[c.Device]; paused && program == c.From.ID {
		delete(r.disabled, c.Device)
	}
	if !r.disabled[c.Device] {
		return nil
	}
	return r.enable(c.Device, true)
}

// switchPlanner is the counterpart of planners.Set.Switch.
func (r *Local) switchPlanner(a player.Addr, program string, enable bool) (send bool) {
	if !enable {
		r.pausedBy[a] = program
		return true
	}
	delete(r.pausedBy, a)
	return !r.disabled[a]
}

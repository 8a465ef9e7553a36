package simdriver

import (
	"callboard/player/iface"
	"callboard/sim"
)

// place is SetPose, and ends the stall, which is of the old place.
func place(m *sim.Model, p sim.Pose) bool {
	isPlaced := m.SetPose(p)
	if base := m.Position(); isPlaced && base != nil {
		base.ClearStall()
	}
	return isPlaced
}

// startProperty returns a robot's start, or puts models back there.
func (s *Simulation) startProperty(prop string, get bool, req *iface.SimulationPropertyReq) (any, bool) {
	switch {
	case prop == iface.PropertyStartWorld && !get:
		s.resetWorld()
		return nil, true
	case prop == iface.PropertyStartObjects && !get:
		s.resets.isTrialDue = true
		s.world.ResetObjects()
		return nil, true
	}
	robot := s.robotOf(req)
	if prop != iface.PropertyStart || robot == nil {
		return nil, false
	}
	if get {
		spec := robot.Spec()
		req.Value = iface.ModelStart{Pose: pose2D(spec.Pose), Odometry: pose2D(spec.StartOdometry())}.Bytes()
		req.Name = iface.CString(robot.Name())
		return req, true
	}
	s.resets.isTrialDue = true
	s.world.ResetRobot(robot)
	s.commanded(robot)
	for _, g := range s.guides {
		if g.model == robot {
			g.forget()
		}
	}
	return nil, true
}

// robotOf returns the position model that a request selects, or nil.
func (s *Simulation) robotOf(req *iface.SimulationPropertyReq) *sim.Model {
	named := s.world.Find(iface.GoString(req.Name))
	for m, ordinal := range s.ordinals {
		if ordinal == req.Index || req.Index == 0 && m == named {
			return m
		}
	}
	return nil
}

func (s *Simulation) resetWorld() {
	s.resets.isTrialDue = true
	s.world.Reset()
	for _, g := range s.guides {
		g.forget()
	}
}

package peers

import (
	"callboard/bridge/overlay/api"
)

// NoteRefusal takes what has become of a robot's name in the network.
func (n *Network) NoteRefusal(r *api.RobotRefused) {
	n.names.Store(r.Robot, r)
	switch {
	case r.Fleet: // the fleet tells of what moves
		if !r.Refused {
			n.names.Delete(r.Robot)
		}
	case r.Refused:
		n.Log.Error("robot refused: another broker reads one of the same name; give one of them another name", "robot", r.Robot, "broker", r.Holder)
	case r.Rival != "":
		n.Log.Warn("another broker's robot was refused because a robot here has the same name", "robot", r.Robot, "broker", r.Rival)
	default:
		n.names.Delete(r.Robot)
		n.Log.Info("robot accepted: no other broker has its name now", "robot", r.Robot)
	}
}

// Contest returns what has become of a robot's name; nil if no other broker has it.
func (n *Network) Contest(robot string) *api.RobotRefused {
	if r, ok := n.names.Load(robot); ok {
		return r.(*api.RobotRefused)
	}
	return nil
}

// Reads reports whether a robot of that name is one of this broker, and in force.
func (n *Network) Reads(robot string) bool {
	r := n.Contest(robot)
	return n.IsLocal(robot) && (r == nil || !r.Refused)
}

// ForgetName drops the contest for the name of a removed robot.
func (n *Network) ForgetName(robot string) { n.names.Delete(robot) }

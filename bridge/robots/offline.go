package robots

import (
	"callboard/player"
	"callboard/subscribe/protocol"
)

// ParseCommand checks a command's name and arguments, but not a robot's limits. It returns
// the command's canonical name and its arguments.
func ParseCommand(c protocol.Command) (name string, args []float64, err error) {
	known, args, err := lookup(c)
	if err != nil {
		return "", nil, err
	}
	return known.name, args, nil
}

// ListDevices describes all devices of one robot, as Robot.Devices does.
func ListDevices(robot []*player.Device) []Device {
	all := make([]Device, len(robot))
	for i, d := range robot {
		all[i] = newDevice(d, robot)
	}
	return all
}

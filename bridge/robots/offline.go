package robots

import "callboard/player"

// ListDevices describes all devices of one robot, as Robot.Devices does.
func ListDevices(robot []*player.Device) []Device {
	all := make([]Device, len(robot))
	for i, d := range robot {
		all[i] = newDevice(d, robot)
	}
	return all
}

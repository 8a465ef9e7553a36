package migration

import (
	"slices"
	"strings"

	"callboard/bridge/overlay/api"
)

// A robot's stops were the key "ROBOT", and a key "ROBOT DEVICE ADDRESS" for each device. A
// device's key counted only while the robot's did. Release 0.3 wrote only the robot's.

// owed is the number of a key whose stop was owed. One that had been sent stayed, with 0.
const owed = 1

type stop struct {
	Robot   string `json:"robot"`
	Address string `json:"address,omitempty"`
	Device  string `json:"device,omitempty"`
	IsOwed  bool   `json:"owed,omitempty"`
}

func stopGroup(key string) group {
	robot, _, _ := strings.Cut(key, " ")
	return group{api.SpaceStops, robot}
}

// stopValues converts a robot's stops. A claim keeps only those that are owed, and knows their address.
func stopValues(robot string, facts []fact, claimAddress string) api.Values {
	values := api.Values{}
	put := func(s stop) {
		if s.IsOwed || claimAddress == "" {
			values[api.JoinKey(s.Robot, s.Address, s.Device)] = api.EncodeValue(s)
		}
	}
	isRobotOwed := slices.Contains(facts, fact{robot, owed})
	isDeviceOwed := false
	for _, f := range facts {
		if rest, isDevice := strings.CutPrefix(f.key, robot+" "); isDevice {
			device, address, _ := strings.Cut(rest, " ")
			put(stop{Robot: robot, Address: address, Device: device, IsOwed: isRobotOwed && f.number == owed})
			isDeviceOwed = isDeviceOwed || f.number == owed
		}
	}
	if len(values) == 0 || isRobotOwed && !isDeviceOwed {
		put(stop{Robot: robot, Address: claimAddress, IsOwed: isRobotOwed})
	}
	return values
}

package client

import (
	"encoding/binary"
	"errors"
	"fmt"

	"callboard/player"
)

// MaxRobotDevices is how many devices of one Config.Group a session opens, apart from topics.
const MaxRobotDevices = 1024

// ErrTooManyDevices is in the error of a session whose server or robot exceeds a limit on devices.
var ErrTooManyDevices = errors.New("too many devices")

// checkListLength refuses the body of a device list that is too long to decode.
func checkListLength(body []byte) error {
	const addressSize = 16 // bytes
	if len(body) < 4 {
		return nil
	}
	count := uint64(binary.BigEndian.Uint32(body))
	if count <= player.MaxDevices || count*addressSize > uint64(len(body)) { // the decoder reports a false count
		return nil
	}
	return fmt.Errorf("%w: the server lists %d, and the limit is %d; spread them over several ports", ErrTooManyDevices, count, player.MaxDevices)
}

// checkRobotSizes refuses a list that gives a robot more than MaxRobotDevices.
func (s *session) checkRobotSizes(devices []player.Addr) error {
	if s.cfg.Group == nil {
		return nil
	}
	counts := map[string]int{}
	var largest string
	for _, addr := range devices {
		if addr.Interf == player.InterfaceTopic || !s.cfg.Open(addr) {
			continue
		}
		robot := s.cfg.Group(addr)
		if robot == "" {
			continue
		}
		counts[robot]++
		if counts[robot] > counts[largest] {
			largest = robot
		}
	}
	if counts[largest] <= MaxRobotDevices {
		return nil
	}
	return fmt.Errorf("%w: robot %s has %d, and the limit is %d; in [[player]], divide them among robots, or select some with devices",
		ErrTooManyDevices, largest, counts[largest], MaxRobotDevices)
}

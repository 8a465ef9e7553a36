package brokerfeed

import (
	"math/bits"

	"callboard/bridge/recording"
	"callboard/player"
)

// loopback is 127.0.0.1 as a number.
const loopback = 0x7f000001

// servers assigns the hosts and ports of Player messages. A robot keeps the port of its server. The
// second robot with a port gets the host 127.0.0.2, because a Player log tells devices apart by
// their address, and brokers on different machines may each have a localhost:6665.
type servers struct {
	robots  map[uint32]uint32 // how many have each port
	highest uint32            // port that is known
}

// notePort keeps the port of a server from robots that have none.
func (s *servers) notePort(address string) {
	if port, found := recording.ServerPort(address); found {
		s.highest = max(s.highest, port)
	}
}

// assign returns the host and port for a further robot, given the address of its Player server or "".
func (s *servers) assign(address string) player.Addr {
	if s.robots == nil {
		s.robots = map[uint32]uint32{}
	}
	port, hasPort := recording.ServerPort(address)
	if !hasPort {
		port = max(s.highest+1, player.DefaultPort)
	}
	host := bits.ReverseBytes32(loopback + s.robots[port])
	s.robots[port]++
	s.highest = max(s.highest, port)
	return player.Addr{Host: host, Robot: port}
}

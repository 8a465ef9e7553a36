package brokerfeed

import (
	"math/bits"

	"callboard/bridge/recording"
	"callboard/player"
)

// loopback is 127.0.0.1 in network byte order.
const loopback = 0x7f000001

// server identifies a Player server. Brokers on different machines may each have a localhost:6665.
type server struct{ broker, address string }

// servers assigns the hosts and ports of Player messages. A server keeps its port, and the second
// one with that port becomes 127.0.0.2, because a Player log tells devices apart by their address.
type servers struct {
	assigned map[server]player.Addr
	hosts    map[uint32]uint32 // how many have each port
	highest  uint32            // port that is known
}

// notePort keeps the port of a server from robots that have none.
func (s *servers) notePort(address string) {
	if port, found := recording.ServerPort(address); found {
		s.highest = max(s.highest, port)
	}
}

// assign returns the host and port for a robot of a broker, whose Player server has an address.
func (s *servers) assign(robot, broker, address string) player.Addr {
	if s.assigned == nil {
		s.assigned = map[server]player.Addr{}
		s.hosts = map[uint32]uint32{}
	}
	port, hasPort := recording.ServerPort(address)
	id := server{broker, address}
	if !hasPort {
		id = server{address: robot}
		port = max(s.highest+1, player.DefaultPort)
	}
	if _, isAssigned := s.assigned[id]; !isAssigned {
		s.assigned[id] = player.Addr{Host: bits.ReverseBytes32(loopback + s.hosts[port]), Robot: port}
		s.hosts[port]++
		s.highest = max(s.highest, port)
	}
	return s.assigned[id]
}

package brokerfeed

import (
	"testing"

	"callboard/player"
)

func TestServersKeepTheirPorts(t *testing.T) {
	const first, second = 0x0100007f, 0x0200007f
	var s servers
	s.notePort("localhost:6675")
	for _, tt := range []struct {
		robot, broker, address string
		host, port             uint32
	}{
		{"door", "b1", "", first, 6676},
		{"r10", "b1", "localhost:6675", first, 6675},
		{"r2", "b1", "localhost:6667", first, 6667},
		{"beside-r2", "b1", "localhost:6667", first, 6667},
		{"of-another-broker", "b2", "localhost:6667", second, 6667},
		{"of-another-host", "b1", "rover:6675", second, 6675},
		{"ros", "b1", "ws://rover:9090#ros", first, 6677},
	} {
		if got := s.assign(tt.robot, tt.broker, tt.address); got != (player.Addr{Host: tt.host, Robot: tt.port}) {
			t.Errorf("%s has host %#x and port %d, want %#x and %d", tt.robot, got.Host, got.Robot, tt.host, tt.port)
		}
	}
}

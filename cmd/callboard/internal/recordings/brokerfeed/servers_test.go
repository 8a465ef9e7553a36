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
		robot, address string
		host, port     uint32
	}{
		{"door", "", first, 6676},
		{"r10", "localhost:6675", first, 6675},
		{"r2", "localhost:6667", first, 6667},
		{"of-another-broker", "localhost:6667", second, 6667},
		{"of-another-host", "rover:6675", second, 6675},
		{"ros", "ws://rover:9090#ros", first, 6677},
	} {
		if got := s.assign(tt.address); got != (player.Addr{Host: tt.host, Robot: tt.port}) {
			t.Errorf("%s has host %#x and port %d, want %#x and %d", tt.robot, got.Host, got.Robot, tt.host, tt.port)
		}
	}
}

package gateway_test

import (
	"errors"
	"net"
	"testing"
	"time"

	"callboard/bridge/gateway"
	"callboard/internal/testing/systemtest"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"

	"golang.org/x/sys/unix"
)

// loseNetwork makes the program's socket drop every packet that arrives.
func (p *program) loseNetwork() {
	raw, err := p.nc.(*net.TCPConn).SyscallConn()
	if err != nil {
		p.t.Fatal(err)
	}
	dropAll := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	var filterErr error
	err = raw.Control(func(fd uintptr) {
		filterErr = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, dropAll)
	})
	if err := errors.Join(err, filterErr); err != nil {
		p.t.Fatal(err)
	}
}

func TestProgramWhoseHostLosesItsNetwork(t *testing.T) {
	systemtest.Require(t)
	for name, getsReadings := range map[string]bool{"idle": false, "with readings in flight": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			robot := newReal(position, odd)
			s, _ := serve(t, "127.0.0.1:0", robot)
			owner := notingOwner{newReal()}
			r := startConfig(t, nil, func(*client.Config) {}, gateway.Config{
				Listen: "127.0.0.1:0", Owner: owner, Players: []gateway.Player{{Address: s.Addr().String(), Robots: []gateway.Robot{{Name: "a"}}}},
			})
			r.isUp()

			// This program's host is alive, but its socket is full for longer than the other's is silent.
			slow := r.attach(0)
			slow.until(2)
			slow.open(odd)
			large := make([]byte, 1<<20)
			const backlog = 16
			for range backlog {
				robot.pub.PublishBody(odd, 1, 1, large)
			}

			lost := r.attach(0)
			lost.open(position)
			lost.send(position, player.Command, iface.CmdPosition2DVel, &iface.Position2DCmdVel{})
			lost.until(2) // its command is acknowledged
			lost.loseNetwork()
			lostAt := time.Now()
			if getsReadings {
				robot.pub.PublishBody(position, 1, 1, make([]byte, 52))
			}
			owner.noted(t, "a gets position2d:0", "a releases []")
			t.Logf("released after %v", time.Since(lostAt))

			for range backlog {
				slow.reads(odd, 1, 1, large)
			}
		})
	}
}

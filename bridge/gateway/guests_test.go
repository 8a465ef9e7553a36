package gateway_test

import (
	"context"
	"fmt"
	"testing"

	"callboard/bridge/gateway"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

// notingOwner notes which robot each message is for.
type notingOwner struct{ *real }

func (o notingOwner) Forward(_ context.Context, robot string, h player.Header, _ []byte, _ func(player.Header, []byte, error)) error {
	o.note("%s gets %s", robot, h.Addr)
	return nil
}

func (o notingOwner) Release(_ context.Context, robot string, devices ...player.Addr) {
	o.note("%s releases %v", robot, devices)
}

func TestProgramForSeveralRobotsOfOnePort(t *testing.T) {
	second := player.Addr{Interf: player.InterfacePosition2D, Index: 1}
	a := gateway.Robot{Name: "a", Devices: []string{"position2d:0"}}
	b := gateway.Robot{Name: "b", Devices: []string{"position2d:1"}}
	for portOfA, robots := range [][]gateway.Robot{{a, b}, {b, a}} {
		t.Run(fmt.Sprint(portOfA), func(t *testing.T) {
			robot := newReal(position, second)
			s, _ := serve(t, "127.0.0.1:0", robot)
			owner := notingOwner{newReal()}
			r := startConfig(t, nil, func(*client.Config) {}, gateway.Config{
				Listen: "127.0.0.1:0", Owner: owner, Players: []gateway.Player{{Address: s.Addr().String(), Robots: robots}},
			})
			r.isUp()
			both := r.attach(portOfA)
			alone := r.attach(1 - portOfA)
			both.until(1)
			alone.until(1)
			both.open(second)
			alone.open(position)
			robot.pub.PublishBody(second, 1, 1, make([]byte, 52))
			both.reads(second, 1, 1, make([]byte, 52))
			alone.reads(position, 1, 1, make([]byte, 52))

			both.send(position, player.Command, iface.CmdPosition2DVel, &iface.Position2DCmdVel{})
			both.send(second, player.Command, iface.CmdPosition2DVel, &iface.Position2DCmdVel{})
			both.close(second)
			both.nc.Close()
			owner.noted(t, "a gets position2d:0", "b gets position2d:1", "b releases [position2d:1]", "a releases []", "b releases []")
		})
	}
}

// position2d:1 is a's second device on its port, so the server's indexes would be ambiguous there.
func TestInterleavedIndexesAdmitNoGuests(t *testing.T) {
	at := func(index uint16) player.Addr { return player.Addr{Interf: player.InterfacePosition2D, Index: index} }
	robot := newReal(at(0), at(1), at(2), at(3))
	s, _ := serve(t, "127.0.0.1:0", robot)
	r := start(t, nil, gateway.Player{Address: s.Addr().String(), Robots: []gateway.Robot{
		{Name: "a", Devices: []string{"position2d:[02]"}}, {Name: "b", Devices: []string{"position2d:[13]"}},
	}})
	r.isUp()
	p := r.attach(0)
	p.until(2)
	if p.access(at(3), player.AccessOpen) {
		t.Error("a device of b was opened on the port of a")
	}
	p.open(at(1))
	robot.noted(t, "open position2d:2")
}

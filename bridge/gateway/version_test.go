package gateway_test

import (
	"fmt"
	"net"
	"testing"

	"callboard/bridge/gateway"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/player/server"
)

// Each side gets its own layout. Without a setting, programs get the server's, as they always did.
func TestPlayerVersions(t *testing.T) {
	type sizes struct{ hypothesis, setPose, waypoints int }
	of30 := sizes{76, 48, 8}
	of31 := sizes{100, 72, 16}
	localize := player.Addr{Interf: player.InterfaceLocalize}
	planner := player.Addr{Interf: player.InterfacePlanner}
	for _, tt := range []struct {
		server, gateway iface.Version
		robot, program  sizes
	}{
		{"3.0", "", of30, of30}, {"3.0", "3.0", of30, of30}, {"3.0", "3.1", of30, of31},
		{"3.1", "", of31, of31}, {"3.1", "3.0", of31, of30},
	} {
		t.Run(fmt.Sprint(tt.server, " to ", tt.gateway), func(t *testing.T) {
			robot := newReal(localize, planner)
			robot.answer = func(c *server.Call) {
				switch {
				case c.Header.Interf == player.InterfacePlanner:
					c.Ack(&iface.PlannerWaypointsReq{})
				case len(c.Body) == tt.robot.setPose:
					c.Ack(nil)
				default:
					c.Nack(nil)
				}
			}
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			s, err := server.New(server.Config{Listener: listener, Drivers: []server.Driver{robot}, Layouts: tt.server})
			if err != nil {
				t.Fatal(err)
			}
			done := make(chan error)
			go func() { done <- s.Run(t.Context()) }()
			t.Cleanup(func() { <-done })
			r := startConfig(t, nil, func(*client.Config) {}, gateway.Config{
				Listen: "127.0.0.1:0", Players: []gateway.Player{one("r0", s.Addr().String())}, Layouts: tt.gateway,
			})
			r.isUp()
			p := r.attach(0)
			p.open(localize)
			p.open(planner)
			if m := p.request(localize, iface.ReqLocalizeSetPose, raw(make([]byte, tt.program.setPose)...)); m.Type != player.Ack {
				t.Error("the pose was refused")
			}
			if m := p.request(planner, iface.ReqPlannerGetWaypoints, nil); len(m.Body) != tt.program.waypoints {
				t.Errorf("the waypoints have %d bytes, want %d", len(m.Body), tt.program.waypoints)
			}
			robot.pub.Publish(localize, iface.DataLocalizeHypoths, 1, &iface.LocalizeData{Hypoths: make([]iface.LocalizeHypoth, 1)})
			if m := p.next(); len(m.Body) != tt.program.hypothesis {
				t.Errorf("the reading has %d bytes, want %d", len(m.Body), tt.program.hypothesis)
			}
		})
	}
}

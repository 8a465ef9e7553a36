//go:build unix

package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/rigtest"
	"callboard/cmd/callboard/internal/scenario"
	"callboard/player"
	"callboard/player/iface"
)

// orderedWorld simulates two robots whose names sort against their order in the file,
// and returns their [[player]] tables.
func (r *reloadRig) orderedWorld() (rover, crate string) {
	r.write("order.world", `position ( name "rover" pose [ 0 1 0 0 ] ) position ( name "crate" pose [ 0 -2 0 0 ] )`)
	_, log := r.start("sim", "order.world", "--listen", "127.0.0.1:0")
	table := func(n int, name string) string {
		return fmt.Sprintf("[[player]]\nrobot = %q\naddress = %q\n", name, log.await(n, `player://(\S+) `))
	}
	return table(1, "rover"), table(2, "crate")
}

// awaitSpeed waits until the rover reports a speed in three new readings.
func (b *reloadable) awaitSpeed(speed float64) {
	b.Helper()
	c := b.client("")
	defer c.ws.Close()
	c.send(`{"op":"subscribe","id":"s","robots":["rover"],"condition":"position.vx == %v","trigger":"every"}`, speed)
	c.await(3, `"op":"notify"`)
}

func TestROSDrivesInWorldOrder(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		rover, crate := r.orderedWorld()
		linkA, linkB := r.address(), r.address()
		const head = "links = %q\n[registry]\nbroker = \"a\"\n"
		a := r.serve("a", r.address(), fmt.Sprintf(head, linkA)+neighbourTable("b", linkB)+crate)
		b := r.serve("b", r.address(), fmt.Sprintf(head, linkB)+neighbourTable("a", linkA)+rover)
		probe, tries := a.client(""), 0
		until(t, "a route to the rover", func() bool {
			tries++
			probe.send(`{"op":"command","id":"c","robot":"rover","name":"get_pose"}`)
			return strings.Contains(probe.await(tries, `.*"id":"c".*`), `"yaw"`)
		})
		for i, at := range []*reloadable{a, b} {
			at.shows("/api/robots", `(?s)"state":"up".*"state":"up"`, true)
			drive := func() *reloadClient {
				ros := at.dial("/rosbridge", nil)
				ros.send(`{"op":"publish","topic":"/robot_0/cmd_vel","msg":{"linear":{"x":0.25}}}`)
				b.awaitSpeed(0.25)
				return ros
			}
			drive().ws.Close()
			b.shows("/metrics", fmt.Sprintf(`stops_total\{.*reason="disconnect".*\} %d\n`, i+1), true)
			b.awaitSpeed(0)

			ros, other := drive(), b.client("")
			other.send(`{"op":"command","id":"c","robot":"rover","name":"velocity","args":[0.5,0,0]}`)
			other.await(1, `"op":"reply"`)
			ros.ws.Close()
			b.awaitSpeed(0.5)
		}
	})
}

// playerProgram drives through a gateway. The returned process is the only holder of the
// socket, so killing it ends the connection.
func (b *reloadable) playerProgram(gateway string, speed float64, open, closeAgain bool) *os.Process {
	conn, err := net.Dial("tcp", gateway)
	b.must(err)
	defer conn.Close()
	send := func(h player.Header, payload any) {
		message, err := iface.AppendMessage(nil, h, payload)
		b.must(err)
		_, err = conn.Write(message)
		b.must(err)
	}
	base := player.Addr{Interf: player.InterfacePosition2D}
	access := player.Header{Addr: player.Addr{Interf: player.InterfacePlayer}, Type: player.Request, Subtype: player.PlayerDev}
	if open {
		send(access, &iface.DeviceReq{Addr: base, Access: player.AccessOpen})
	}
	send(player.Header{Addr: base, Type: player.Command, Subtype: iface.CmdPosition2DVel}, &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: speed}, State: 1})
	b.awaitSpeed(speed)
	if closeAgain {
		send(access, &iface.DeviceReq{Addr: base, Access: player.AccessClose})
	}
	socket, err := conn.(*net.TCPConn).File()
	b.must(err)
	defer socket.Close()
	holder := exec.Command("cat")
	holder.ExtraFiles = []*os.File{socket}
	_, err = holder.StdinPipe()
	b.must(err)
	b.must(holder.Start())
	b.Cleanup(func() { _ = holder.Process.Kill(); _ = holder.Wait() })
	return holder.Process
}

func TestKilledGatewayProgramStopsItsRobot(t *testing.T) {
	r := newReloadRig(t)
	rover, _ := r.orderedWorld()
	gateway := r.address()
	b := r.serve("a", r.address(), fmt.Sprintf("[gateway]\nlisten = %q\n%s", gateway, rover))
	b.shows("/api/robots", `"state":"up"`, true)
	for _, open := range []bool{true, false} {
		first := b.playerProgram(gateway, 0.25, open, false)
		second := b.playerProgram(gateway, 0.5, open, false)
		r.must(first.Kill())
		b.awaitSpeed(0.5)
		_, status := r.start("status", "--broker", "ws"+strings.TrimPrefix(b.url, "http")+"/ws")
		status.await(1, `driver rover sender="gateway 127.0.0.1:\d+" command=velocity until=disconnected`)
		r.must(second.Kill())
		b.awaitSpeed(0)
	}
	// Closing the device is enough.
	b.playerProgram(gateway, 0.25, true, true)
	b.awaitSpeed(0)
}

func TestWorldFileGivesOrdinals(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		r.write("w.world", `model ( name "wall" ) position ( name "rover" ) position ( name "crate" )`)
		s, err := scenario.Resolve(scenario.Inputs{World: filepath.Join(r.dir, "w.world"), Flags: func(c *config.Config) {
			c.Players = []config.Player{{Robot: "crate", Address: "localhost:6665"}}
		}})
		if err != nil {
			t.Fatal(err)
		}
		if a := s.Config.Robot("crate").Annotate(player.Addr{Interf: player.InterfacePosition2D}, player.Annotation{}); a.Ordinal != 2 {
			t.Errorf("got ordinal %d, want 2", a.Ordinal)
		}
	})
}

//go:build unix

package commandtest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/player"
	"callboard/player/iface"
)

// OrderedWorld simulates two robots whose names sort against their order in the file,
// and returns their [[player]] tables.
func (r *ReloadRig) OrderedWorld() (rover, crate string) {
	r.WriteFile("order.world", `position ( name "rover" pose [ 0 1 0 0 ] ) position ( name "crate" pose [ 0 -2 0 0 ] )`)
	_, log := r.Start("sim", "order.world", "--listen", "127.0.0.1:0")
	table := func(n int, name string) string {
		return fmt.Sprintf("[[player]]\nrobot = %q\naddress = %q\n", name, log.Await(n, `player://(\S+) `))
	}
	return table(1, "rover"), table(2, "crate")
}

// AwaitSpeed waits until the rover reports a speed in three new readings.
func (b *Reloadable) AwaitSpeed(speed float64) {
	b.Helper()
	c := b.Client("")
	defer c.WS.Close()
	c.Send(`{"op":"subscribe","id":"s","robots":["rover"],"condition":"position.vx == %v","trigger":"every"}`, speed)
	c.Await(3, `"op":"notify"`)
}

// PlayerProgram drives through a gateway. The returned process is the only holder of the
// socket, so killing it ends the connection.
func (b *Reloadable) PlayerProgram(gateway string, speed float64, open, closeAgain bool) *os.Process {
	conn, err := net.Dial("tcp", gateway)
	b.Must(err)
	defer conn.Close()
	send := func(h player.Header, payload any) {
		message, err := iface.AppendMessage(nil, h, payload)
		b.Must(err)
		_, err = conn.Write(message)
		b.Must(err)
	}
	base := player.Addr{Interf: player.InterfacePosition2D}
	access := player.Header{Addr: player.Addr{Interf: player.InterfacePlayer}, Type: player.Request, Subtype: player.PlayerDev}
	if open {
		send(access, &iface.DeviceReq{Addr: base, Access: player.AccessOpen})
	}
	send(player.Header{Addr: base, Type: player.Command, Subtype: iface.CmdPosition2DVel}, &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: speed}, State: 1})
	b.AwaitSpeed(speed)
	if closeAgain {
		send(access, &iface.DeviceReq{Addr: base, Access: player.AccessClose})
	}
	socket, err := conn.(*net.TCPConn).File()
	b.Must(err)
	defer socket.Close()
	holder := exec.Command("cat")
	holder.ExtraFiles = []*os.File{socket}
	_, err = holder.StdinPipe()
	b.Must(err)
	b.Must(holder.Start())
	b.Cleanup(func() { _ = holder.Process.Kill(); _ = holder.Wait() })
	return holder.Process
}

const (
	WithOutput = "output = \"cmd_vel_safe\"\n"
	WithInput  = WithOutput + "input = \"cmd_vel\"\n"
	Accepted   = `"ok":true`
)

func (b *Reloadable) GuardIs(state string) {
	b.Helper()
	b.Shows("/api/robots", `"name":"guard".*"state":"`+state, true)
}

func (b *Reloadable) GuardIsBlind(cause string) {
	b.Helper()
	b.GuardIs(`blind","cause":"` + cause)
}

// RestartWith restarts the broker on its data directory.
func (b *Reloadable) RestartWith(configuration string) *Reloadable {
	b.Must(b.Process.Signal(os.Interrupt))
	b.Must(b.Process.Wait())
	return b.Serve("a", strings.TrimSuffix(b.File, ".toml"), configuration)
}

func (b *Reloadable) ForgetROS(robot string) {
	b.Helper()
	c := b.Client("")
	c.Send(`{"op":"command","id":"f","robot":%q,"name":"forget"}`, robot)
	if got := c.Await(1, `.*"id":"f".*`); !strings.Contains(got, Accepted) {
		b.Fatalf("forget: %s", got)
	}
}

// ReconnectROS waits until the broker has a robot up again.
func (b *Reloadable) ReconnectROS(ros *roslivetest.Bridge) {
	b.Helper()
	before := len(b.Find("robot up"))
	ros.Disconnect()
	b.Await(before+1, "robot up")
}

// Prints runs a command until its output matches a pattern.
func (r *ReloadRig) Prints(pattern string, args ...string) {
	r.Helper()
	log := r.NewLog(args[0])
	Until(r.T, fmt.Sprintf("%v prints %s", args, pattern), func() bool {
		output := r.Finish(args...)
		_, _ = log.Write(output)
		return regexp.MustCompile(pattern).Match(output)
	})
}

func (b *Reloadable) StatusShows(pattern string) {
	b.Helper()
	b.Prints(pattern, "status", "--broker", "ws"+b.URL[len("http"):]+"/ws")
}

// StaysBlind checks that no rule is clear during the next 20 messages.
func (b *Reloadable) StaysBlind(sent *atomic.Int64) {
	b.Helper()
	last := sent.Load() + 20
	Until(b.T, "20 messages are sent", func() bool {
		if listed := b.Get("/api/robots"); strings.Contains(listed, `"state":"clear"`) {
			b.Fatalf("a rule is clear on an old message: %s", listed)
		}
		return sent.Load() > last
	})
}

package mainjob

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/player/joined"
	"callboard/player/server"
)

// cutProxy forwards connections to a port, unless it is cut.
type cutProxy struct {
	address   string
	isCut     atomic.Bool // connections are closed
	isStalled atomic.Bool // the server gets nothing
}

func newCutProxy(r *rig.Rig, target string) *cutProxy {
	p := &cutProxy{address: r.FreeAddress()}
	host := r.NewHost()
	listener, err := host.Listen(p.address)
	r.Must(err)
	r.Go(func(ctx context.Context) error {
		context.AfterFunc(ctx, func() { listener.Close() })
		for {
			near, err := listener.Accept()
			if err != nil {
				return nil
			}
			far, err := host.Dial(ctx, target)
			if err != nil {
				near.Close()
				continue
			}
			go p.copy(far, near, &p.isStalled)
			go p.copy(near, far, new(atomic.Bool))
		}
	})
	return p
}

func (p *cutProxy) copy(to, from net.Conn, discards *atomic.Bool) {
	defer to.Close()
	defer from.Close()
	for data := make([]byte, 1<<16); ; {
		n, err := from.Read(data)
		if err != nil || p.isCut.Load() {
			return
		}
		if !discards.Load() {
			_, _ = to.Write(data[:n]) // the other direction notices a failure
		}
	}
}

func portOf(address string) string { return address[strings.LastIndex(address, ":")+1:] }

// proxyAvoider makes the broker reach the avoider through a proxy.
func (s *spreadRobots) proxyAvoider(r *rig.Rig) *cutProxy {
	proxy := newCutProxy(r, s.addresses[avoiderPort])
	name := filepath.Join(r.TempDir(), "proxied.cfg")
	text := fmt.Appendf(nil, spreadConfig, portOf(s.addresses[0]), portOf(s.addresses[scannerPort]), portOf(proxy.address), portOf(s.addresses[3]))
	r.Must(os.WriteFile(name, text, 0o600))
	s.table = fmt.Sprintf("[[player]]\ncfg = %q\n", name)
	return proxy
}

type idleProgram struct{}

func (idleProgram) Up([]client.Device)         {}
func (idleProgram) Changed(client.Device)      {}
func (idleProgram) Message(player.Header, any) {}
func (idleProgram) Round()                     {}
func (idleProgram) Overflow(uint64)            {}
func (idleProgram) Down(error)                 {}

func connectProgram(r *rig.Rig, c client.Config) *client.Client {
	c.Handler = idleProgram{}
	if c.Dial == nil {
		c.Dial = r.NewHost().Dial
	}
	program, err := client.New(c)
	r.Must(err)
	r.Go(func(ctx context.Context) error {
		_ = program.Run(ctx) // it ends only with ctx
		return nil
	})
	r.Until("the program is connected", program.Connected)
	return program
}

func sendToR0(r *rig.Rig, b *rig.Broker, name string, args ...any) error {
	sender := r.Client(b)
	defer sender.Close()
	_, err := sender.Command(r.Context(), callboard.Command{Robot: "r0", Name: name, Args: args, Detach: name == "goal" || name == "velocity"})
	return err
}

func expectUnreached(t *testing.T, err error, device string, proxy *cutProxy) {
	t.Helper()
	if want := device + " at localhost:" + portOf(proxy.address); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the answer is %v; want an error that names %s", err, want)
	}
}

func TestStopStaysOwedToAnUnreachableAvoider(t *testing.T) {
	for _, steps := range []string{"goal stop", "goal hold", "direct stop", "direct hold", "direct stop restart"} {
		t.Run(steps, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				robots := serveSpreadRobots(r)
				proxy := robots.proxyAvoider(r)
				b := r.Broker("b", robots.table)
				b.AwaitRobots(2)
				program := connectProgram(r, client.Config{Address: robots.addresses[avoiderPort]})
				time.Sleep(time.Second)
				if strings.Contains(steps, "goal") {
					r.Must(sendToR0(r, b, "goal", -30, -2, 0))
				} else {
					goal := &iface.Position2DCmdPos{Pos: iface.Pose2D{Px: -30, Py: -2}, State: 1}
					r.Must(program.Send(t.Context(), player.Addr{Interf: player.InterfacePosition2D}, iface.CmdPosition2DPos, goal))
				}
				r.Until("the avoider drives the base", func() bool { return robots.x(r) < -0.3 })
				proxy.isCut.Store(true)
				time.Sleep(5 * time.Second)
				expectUnreached(t, sendToR0(r, b, strings.Fields(steps)[1]), "position2d:1", proxy)
				if strings.Contains(steps, "hold") {
					if sendToR0(r, b, "velocity", 0.1) == nil {
						t.Error("the hold does not apply")
					}
					r.Must(sendToR0(r, b, "release"))
				}
				if strings.Contains(steps, "restart") {
					time.Sleep(time.Second)
					b.Stop()
					b.Start()
					b.AwaitRobots(2)
				}
				proxy.isCut.Store(false)
				time.Sleep(6 * time.Second)
				robots.expectAtRest(t)
				r.Must(sendToR0(r, b, "stop"))
			})
		})
	}
}

func TestRobotIsTakenDrivenAndResetBesideAStalledPort(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		robots := serveSpreadRobots(r)
		proxy := robots.proxyAvoider(r)
		proxy.isStalled.Store(true)
		b := r.Broker("b", robots.table)
		b.AwaitRobots(2)
		operator := r.Client(b)
		taken, err := operator.Take(t.Context(), "r0")
		if err != nil || !strings.Contains(fmt.Sprint(taken.Warnings), "position2d:1") {
			t.Errorf("take answers %+v, %v", taken, err)
		}
		_, err = operator.Release(t.Context(), "r0")
		r.Must(err)
		r.Must(sendToR0(r, b, "velocity", 0.2))
		r.Until("the base drives", func() bool { return robots.x(r) > 0.3 })
		r.Must(sendToR0(r, b, "reset"))
		robots.expectAtRest(t)
		if x := robots.x(r); x != 0 {
			t.Errorf("the reset leaves the robot at %v", x)
		}
	})
}

// closingGripper is a driver that moves until it gets a stop.
type closingGripper struct {
	publisher server.Publisher
	moves     atomic.Bool
}

var gripperDevice = player.Addr{Interf: player.InterfaceGripper}

func (g *closingGripper) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: player.InterfaceGripper, Driver: "gripper"}}
}

func (g *closingGripper) Attach(p server.Publisher) { g.publisher = p }
func (g *closingGripper) Open(player.Addr) error    { return nil }
func (g *closingGripper) Close(player.Addr)         {}

func (g *closingGripper) Handle(c *server.Call) {
	if c.Header.Type == player.Request {
		c.Nack(nil)
		return
	}
	g.moves.Store(c.Header.Subtype != iface.CmdGripperStop)
}

func (g *closingGripper) Run(ctx context.Context) error {
	for ticks := time.Tick(rig.Period); ctx.Err() == nil; <-ticks {
		g.publisher.Publish(gripperDevice, iface.DataGripperState, float64(time.Now().UnixMicro())/1e6, &iface.GripperData{})
	}
	return nil
}

func TestStopStaysOwedToAGripperOnAnotherPort(t *testing.T) {
	for _, fault := range []string{"cut", "stalled"} {
		t.Run(fault, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				gripper := &closingGripper{}
				proxy := newCutProxy(r, r.Player(gripper).Address)
				name := filepath.Join(r.TempDir(), "gripper.cfg")
				const drivers = `driver ( name "stage" provides [ "%s:position2d:0" "%s:gripper:0" ] model "r0" )`
				r.Must(os.WriteFile(name, fmt.Appendf(nil, drivers, portOf(r.Player(&rig.Robot{}).Address), portOf(proxy.address)), 0o600))
				gateway := r.FreeAddress()
				b := r.Broker("b", fmt.Sprintf("[gateway]\nlisten = %q\n[[player]]\ncfg = %q\n", gateway, name))
				b.AwaitRobots(1)
				program := connectProgram(r, client.Config{Address: gateway})
				time.Sleep(time.Second)
				r.Must(program.Send(t.Context(), gripperDevice, iface.CmdGripperOpen, nil))
				r.Until("the gripper moves", gripper.moves.Load)
				proxy.isCut.Store(fault == "cut")
				proxy.isStalled.Store(fault == "stalled")
				time.Sleep(5 * time.Second)
				expectUnreached(t, sendToR0(r, b, "stop"), "gripper:0", proxy)
				time.Sleep(20 * time.Second)
				proxy.isCut.Store(false)
				proxy.isStalled.Store(false)
				r.Until("the gripper is stopped", func() bool { return !gripper.moves.Load() })
			})
		})
	}
}

// blockedConn reads nothing before a time.
type blockedConn struct {
	net.Conn
	until time.Time
}

func (c blockedConn) Read(b []byte) (int, error) {
	time.Sleep(time.Until(c.until))
	return c.Conn.Read(b)
}

func TestBlockedPlayerComesUpWithAllItsPorts(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		scanner := joined.Borrowed{Address: r.Player(&rig.Robot{Lasers: 1}).Address, Device: joined.Device{Interf: player.InterfaceLaser}}
		host := r.NewHost()
		until := time.Now().Add(4 * time.Second)
		program := connectProgram(r, client.Config{
			Address: r.Player(&rig.Robot{}).Address,
			Ports:   joined.Ports{Borrowed: []joined.Borrowed{scanner}},
			Dial: func(ctx context.Context, address string) (net.Conn, error) {
				conn, err := host.Dial(ctx, address)
				return blockedConn{conn, until}, err
			},
		})
		if missing := program.Missing(); len(missing) > 0 {
			t.Errorf("the connection lacks %v", missing)
		}
	})
}

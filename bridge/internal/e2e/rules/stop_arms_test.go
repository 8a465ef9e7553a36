package rules

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/player/server"
)

var (
	actarray = player.Addr{Interf: player.InterfaceActarray}
	lift     = player.Addr{Interf: player.InterfacePosition1D}
	gripper  = player.Addr{Interf: player.InterfaceGripper}
)

// arm is a driver with two joints, a lift and a gripper. Only its second joint moves.
type arm struct {
	publisher   server.Publisher
	isSilent    bool
	showsMotion bool

	isAwake atomic.Bool // ends isSilent
	turns   atomic.Bool
	lifts   atomic.Bool
	grips   atomic.Bool
}

func (a *arm) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: actarray.Interf, Driver: "arm"}, {Interf: lift.Interf, Driver: "arm"}, {Interf: gripper.Interf, Driver: "arm"}}
}

func (a *arm) Attach(p server.Publisher) { a.publisher = p }
func (a *arm) Open(player.Addr) error    { return nil }
func (a *arm) Close(player.Addr)         {}

func (a *arm) Handle(c *server.Call) {
	if c.Header.Type == player.Request {
		c.Nack(nil)
		return
	}
	switch command := c.Payload.(type) {
	case *iface.ActarraySpeedCmd:
		if command.Joint == 1 {
			a.turns.Store(command.Speed != 0)
		}
	case *iface.ActarrayHomeCmd:
		a.turns.Store(true)
	case *iface.Position1DCmdVel:
		a.lifts.Store(command.Vel != 0)
	default:
		a.grips.Store(c.Header.Subtype != iface.CmdGripperStop)
	}
}

func (a *arm) Run(ctx context.Context) error {
	for ticks := time.Tick(rig.Period); ctx.Err() == nil; <-ticks {
		joints := make([]iface.ActarrayActuator, 2)
		if a.showsMotion && a.turns.Load() {
			joints[1].State = iface.ActarrayActstateMoving
		}
		if !a.isSilent || a.isAwake.Load() {
			a.publisher.Publish(actarray, iface.DataActarrayState, float64(time.Now().UnixMicro())/1e6, &iface.ActarrayData{Actuators: joints})
		}
	}
	return nil
}

type deafProgram struct{}

func (deafProgram) Up([]client.Device)         {}
func (deafProgram) Changed(client.Device)      {}
func (deafProgram) Message(player.Header, any) {}
func (deafProgram) Round()                     {}
func (deafProgram) Overflow(uint64)            {}
func (deafProgram) Down(error)                 {}

func startProgram(r *rig.Rig, address string) *client.Client {
	program, err := client.New(client.Config{Address: address, Dial: r.NewHost().Dial, Handler: deafProgram{}})
	r.Must(err)
	r.Go(func(ctx context.Context) error {
		_ = program.Run(ctx) // it ends only with ctx
		return nil
	})
	r.Until("the program is connected", program.Connected)
	time.Sleep(time.Second)
	return program
}

// cell is the robot r0 with an arm, its broker, and a program at the gateway.
type cell struct {
	*rig.Rig
	arm     *arm
	player  *rig.Player
	broker  *rig.Broker
	program *client.Client
}

func newCell(t *testing.T, driver *arm, rules string) *cell {
	c := &cell{Rig: rig.Of(t), arm: driver}
	c.player = c.Player(&rig.Robot{}, driver)
	gateway := c.FreeAddress()
	c.broker = c.Broker("b", fmt.Sprintf("[gateway]\nlisten = %q\n", gateway)+c.player.Table("r0")+rules)
	c.broker.AwaitRobots(1)
	c.program = startProgram(c.Rig, gateway)
	return c
}

func (c *cell) forward(device player.Addr, subtype uint8, body any) {
	c.Helper()
	c.Must(c.program.Send(c.Context(), device, subtype, body))
	time.Sleep(20 * time.Millisecond)
}

func (c *cell) turn() {
	c.forward(actarray, iface.CmdActarraySpeed, &iface.ActarraySpeedCmd{Joint: 1, Speed: 1})
}

func (c *cell) send(name string) error {
	_, err := c.Client(c.broker).Command(c.Context(), callboard.Command{Robot: "r0", Name: name})
	return err
}

func (c *cell) wantTurning(want bool) {
	c.Helper()
	if got := c.arm.turns.Load(); got != want {
		c.Fatalf("the joint turns: %t, want %t", got, want)
	}
}

func simulateStop(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { rig.Simulate(t, test) })
}

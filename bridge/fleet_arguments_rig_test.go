//go:build unix

package bridge_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// trolley is a runaway that stands where the test puts it, behind a cable that can be pulled.
type trolley struct {
	wheels runaway
	net.Listener
	name  string
	x     atomic.Int64 // m
	stall atomic.Uint32

	cable     sync.Mutex
	unplugged bool
	conns     []net.Conn
}

type trolleyDriver struct {
	*runaway
	trolley *trolley
}

func (d trolleyDriver) Run(ctx context.Context) error {
	for ticks := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-ticks {
		data := &iface.Position2DData{Pos: iface.Pose2D{Px: float64(d.trolley.x.Load())}, Stall: uint8(d.trolley.stall.Load())}
		d.pub.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, float64(time.Now().UnixMicro())/1e6, data)
	}
	return nil
}

func (c *trolley) Accept() (net.Conn, error) {
	for {
		conn, err := c.Listener.Accept()
		if err != nil || c.admit(conn) {
			return conn, err
		}
		conn.Close()
	}
}

func (c *trolley) admit(conn net.Conn) bool {
	c.cable.Lock()
	defer c.cable.Unlock()
	c.conns = append(c.conns, conn)
	return !c.unplugged
}

func (c *trolley) setUnplugged(unplugged bool) {
	c.cable.Lock()
	defer c.cable.Unlock()
	c.unplugged = unplugged
	for _, conn := range c.conns {
		conn.Close()
	}
	c.conns = nil
}

// hasMoved reports whether the trolley has ever been sent a velocity other than 0.
func (c *trolley) hasMoved() bool {
	return slices.ContainsFunc(c.wheels.commands(), func(w wheelCommand) bool { return w.speed != 0 })
}

func (c *trolley) speed() float64 {
	if all := c.wheels.commands(); len(all) > 0 {
		return all[len(all)-1].speed
	}
	return 0
}

// depot is trolleys named r0, r1 and so on, and a broker or pair that reads them.
type depot struct {
	*succession
	t        *testing.T
	trolleys []*trolley
	client   *callboard.Client
}

func newDepot(t *testing.T, trolleys int, tables string) *depot {
	d := newEmptyDepot(t)
	for range trolleys {
		tables += d.addTrolley()
	}
	d.use(startProcess(t, d.configure("a", tables)))
	return d
}

// newPairedDepot has r0 and r1 at a pair. With witnessTables, the witness has those and reads r2.
func newPairedDepot(t *testing.T, tables, witnessTables string) *depot {
	d := newEmptyDepot(t)
	d.addTrolley() // the twins configure r0
	tables += d.addTrolley()
	if witnessTables != "" {
		witnessTables += d.addTrolley()
	}
	d.twins = newTwinsWith(t, true, d.trolleys[0].Addr().String(), tables, witnessTables)
	d.use(d.twins.sides[d.twins.inStep(d.ctx)])
	return d
}

func newEmptyDepot(t *testing.T) *depot {
	ctx, cancel := context.WithTimeout(t.Context(), 4*patience)
	t.Cleanup(cancel)
	return &depot{succession: &succession{TB: t, ctx: ctx}, t: t}
}

// addTrolley returns the table that configures it.
func (d *depot) addTrolley() string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	d.must(err)
	c := &trolley{Listener: listener, name: fmt.Sprint("r", len(d.trolleys))}
	s, err := server.New(server.Config{Listener: c, Drivers: []server.Driver{trolleyDriver{&c.wheels, c}}})
	d.must(err)
	runUntilStopped(d.t, s.Run)
	d.trolleys = append(d.trolleys, c)
	return fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\n", c.Addr(), c.name)
}

// takeOver kills the active side once the standby follows it, and returns a function that restarts it.
func (d *depot) takeOver() (mend func()) {
	active := d.twins.inStep(d.ctx)
	d.twins.aligned(d.ctx, 1-active)
	mend = d.twins.lose("killed", active)
	d.use(d.twins.sides[1-active])
	return mend
}

// use connects to a broker once it reads all trolleys.
func (d *depot) use(broker *benchtest.Process) {
	d.active = broker
	d.until("the trolleys are up", func() bool { return benchtest.Up(d.ctx, broker.URL, len(d.trolleys)) == nil })
	c, err := callboard.Dial(d.ctx, callboard.Config{Brokers: []string{broker.URL}})
	d.must(err)
	d.Cleanup(c.Close)
	d.client = c
}

func (d *depot) status(c *trolley) node.Robot {
	all := apiList[node.Robot](d.t, d.active.URL, "robots")
	if i := slices.IndexFunc(all, func(r node.Robot) bool { return r.Robot.Robot == c.name }); i >= 0 {
		return all[i]
	}
	return node.Robot{}
}

// awaitState waits until a trolley's first rule has a state.
func (d *depot) awaitState(c *trolley, state string) {
	d.Helper()
	d.until(c.name+" is "+state, func() bool {
		rules := d.status(c).Rules
		return len(rules) > 0 && rules[0].State == state
	})
}

func (d *depot) awaitHeld(c *trolley) {
	d.Helper()
	d.until(c.name+" is held", func() bool { return d.status(c).Hold != nil })
}

func (d *depot) unplug(c *trolley) {
	c.setUnplugged(true)
	d.until(c.name+" is away", func() bool { return d.status(c).State == "away" })
}

func (d *depot) push(c *trolley) error {
	_, err := d.client.Command(d.ctx, callboard.Command{Robot: c.name, Name: "velocity", Args: []any{0.5, 0, 0, 60}})
	return err
}

// awaitDriving commands a trolley until it drives.
func (d *depot) awaitDriving(c *trolley) {
	d.Helper()
	before := len(c.wheels.commands())
	d.until(c.name+" drives", func() bool { return d.push(c) == nil && len(c.wheels.commands()) > before && c.speed() == 0.5 })
}

func (d *depot) awaitStopped(c *trolley) {
	d.Helper()
	d.until(c.name+" stops", func() bool { return c.speed() == 0 })
}

func (d *depot) release(c *trolley) {
	d.Helper()
	_, err := d.client.Command(d.ctx, callboard.Command{Robot: c.name, Name: "release"})
	d.must(err)
}

func (d *depot) setButton(pressed bool) {
	d.must(d.client.Publish(d.ctx, callboard.Reading{Robot: "button", Fields: map[string]any{"pressed": pressed}}))
}

package stage

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"callboard/bridge/robots/annotate"
	"callboard/internal/concurrent"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

// dialPause is the time between two attempts to connect to a Player that is starting.
const dialPause = 20 * time.Millisecond

// device is a device that the Player configuration provides.
type device struct {
	connection  *connection
	addr        player.Addr // with the port of the original configuration, so that all runs record alike
	alias       player.Addr // that rules, controllers and recordings know it by
	driver      string
	model       string // that a simulated device is on
	robot       int    // an index in World.Robots, or -1
	isSimulated bool   // by Stage's own driver, so its stamps are Stage's clock

	described concurrent.Pointer[player.Device] // nil unless the connection has opened it by itself
	isDormant atomic.Bool                       // it is described, but opens only for a Player program
}

func bare(a player.Addr) player.Addr { return player.Addr{Interf: a.Interf, Index: a.Index} }

// connection reads one port of the Player process. It is the Handler of its client.
type connection struct {
	world     *World
	port      int // in the original configuration
	annotator *annotate.Annotator
	devices   []*device               // in the order of the configuration
	byAddr    map[player.Addr]*device // by interface and index
	isUp      atomic.Bool
	overflows atomic.Int64
	body      []byte // of the message that is being handled
}

func (c *connection) client() *client.Client { return c.annotator.Client() }

// dial waits until Player listens.
func (c *connection) dial(ctx context.Context, address string) (net.Conn, error) {
	for {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err == nil {
			c.world.seeded()
			return conn, nil
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(dialPause):
		}
	}
}

func (c *connection) robotOf(a player.Addr) string {
	if d := c.byAddr[bare(a)]; d != nil && d.robot >= 0 {
		return c.world.names[d.robot]
	}
	return ""
}

func (c *connection) Up(devices []client.Device) {
	for _, d := range devices {
		c.Changed(d)
	}
	c.isUp.Store(true)
	c.world.inbox.endBurst()
}

func (c *connection) Changed(from client.Device) {
	d := c.byAddr[bare(from.Addr)]
	if d == nil {
		return
	}
	described := &player.Device{
		Addr: d.alias, Robot: c.robotOf(d.addr), World: c.world.config.World, Driver: from.Driver,
		Geometry: from.Geometry, Config: from.Config, Annotation: from.Annotation,
	}
	if d.alias != d.addr { // the annotator of another port may take it for the base
		described.Annotation.Base = false
	}
	d.described.Store(described)
	d.isDormant.Store(from.Dormant)
	c.world.inbox.add(message{device: d, described: described})
}

func (c *connection) Message(h player.Header, _ any) { c.addReading(h, c.body) }

func (c *connection) addReading(h player.Header, body []byte) {
	if d := c.byAddr[bare(h.Addr)]; d != nil {
		c.world.inbox.add(message{
			device: d, described: d.described.Load(), isReading: true, subtype: h.Subtype, stamp: microseconds(h.Timestamp), body: bytes.Clone(body),
		})
	}
}

func (c *connection) Round() {}

func (c *connection) Overflow(uint64) { c.overflows.Add(1) }

// Down ends the run: Stage stops a robot whose client has left, and the readings have a gap.
func (c *connection) Down(err error) {
	c.world.inbox.fail(fmt.Errorf("the connection to Player failed: %w", err))
}

// relay takes the readings of the devices that only Player programs have opened, such as cameras.
type relay struct{ connection *connection }

func (r relay) Data(h player.Header, body []byte) {
	if d := r.connection.byAddr[bare(h.Addr)]; d != nil && d.described.Load() == nil {
		body, _ = iface.Version31.Translate(h, body) // only translating to 3.0 can fail
		r.connection.addReading(h, body)
	}
}

func (r relay) Burst() { r.connection.world.inbox.endBurst() }

func (r relay) Listed([]client.Device) {}

func (r relay) Down() {}

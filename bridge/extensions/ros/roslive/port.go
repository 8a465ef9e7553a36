package roslive

import (
	"context"
	"maps"
	"math"
	"sync/atomic"
	"time"

	"callboard/bridge/extensions/ros/toplayer"
	"callboard/internal/concurrent"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

const (
	driverName = "ros"
	otherClock = 60 // s between times that have nothing to do with each other
)

// port is the Player server of one robot, with a fixed set of sensors. The link's mutex guards
// its maps.
type port struct {
	link  *link
	pipe  *server.PipeListener
	pub   server.Publisher
	stop  context.CancelFunc
	drive *Drive

	namespace string
	sensors   map[player.Addr]string    // the names of their topics; immutable
	topics    map[uint16]*player.Device // the devices of topic(), by index
	open      map[uint16]bool           // of those
	joined    map[uint16]bool           // by a session, since it was opened

	descriptions map[uint16]*player.Topic // as the server has them, with their definitions
	unreadable   map[uint16]string        // see link.unreadableTypes

	geometries concurrent.Pointer[map[player.Addr]*player.Geometry]
	offset     atomic.Uint64 // bits of the s from the link's start to the time of the readings
	// hasBridgeClock says that a sensor's stamp has been near the bridge's clock.
	hasBridgeClock atomic.Bool
	hasPublished   atomic.Bool // a sensor's reading
}

func local(a player.Addr) player.Addr { return player.Addr{Interf: a.Interf, Index: a.Index} }

// sensorsOf returns the topic of each sensor, with its frame if it is shared, or "" for a position that comes from tf.
func sensorsOf(robot *toplayer.LiveRobot) map[player.Addr]string {
	sensors := map[player.Addr]string{}
	for _, d := range robot.Devices {
		sensors[local(d.Addr)] = ""
	}
	for _, m := range robot.Topics {
		if m.Sensor != nil {
			sensors[local(m.Sensor.Addr)] = m.Device.Annotation.Topic.Name
		}
		if m.Frame != "" {
			sensors[local(m.Sensor.Addr)] += " " + m.Frame
		}
	}
	return sensors
}

// newPort starts a server without devices.
func (l *link) newPort(ctx context.Context, robot *toplayer.LiveRobot, drive *Drive) (*port, error) {
	p := &port{link: l, pipe: server.NewPipeListener(robot.Name, 0), drive: drive, namespace: robot.Namespace, sensors: sensorsOf(robot), open: map[uint16]bool{}}
	p.joined = map[uint16]bool{}
	p.descriptions = map[uint16]*player.Topic{}
	p.unreadable = l.unreadableTypes(robot)
	made, err := server.New(server.Config{Listener: p.pipe, Drivers: []server.Driver{p}, Clock: p.clock})
	if err != nil {
		return nil, err
	}
	ctx, p.stop = context.WithCancel(ctx)
	l.running.Go(func() { _ = made.Run(ctx) }) // a pipe cannot fail
	return p, nil
}

// fits reports whether the port can go on serving a robot. A client lists the sensors only once.
func (p *port) fits(robot *toplayer.LiveRobot) bool {
	hasSameSensors := p.namespace == robot.Namespace && maps.Equal(p.sensors, sensorsOf(robot))
	return hasSameSensors && maps.Equal(p.unreadable, p.link.unreadableTypes(robot))
}

// provide updates the devices, and announces new topics.
func (p *port) provide(sensors []*player.Device, topics map[uint16]*player.Device) error {
	var infos []server.DeviceInfo
	geometries := map[player.Addr]*player.Geometry{}
	for _, d := range sensors {
		infos = append(infos, server.DeviceInfo{Interf: d.Interf, Index: d.Index, Driver: driverName})
		geometries[local(d.Addr)] = d.Geometry
	}
	for index := range uint16(len(p.link.topics)) {
		if topics[index] != nil {
			infos = append(infos, server.DeviceInfo{Interf: player.InterfaceTopic, Index: index, Driver: driverName})
		}
	}
	p.geometries.Store(&geometries)
	if err := server.Provide(p.pub, infos); err != nil {
		return err
	}
	for _, d := range sensors {
		if p.topics == nil { // later, each reading brings its annotation
			server.Annotate(p.pub, d.Addr, d.Annotation)
		}
	}
	for _, d := range topics {
		if p.needsDescription(d) {
			p.descriptions[d.Index] = d.Annotation.Topic
			server.Annotate(p.pub, d.Addr, p.link.annotationOf(p.link.topics[d.Index], d.Annotation.Topic))
			server.Announce(p.pub, d.Addr)
		}
	}
	p.topics = topics
	return nil
}

func (p *port) publish(r *toplayer.Reading) {
	if r.Device.Interf != player.InterfaceTopic {
		if math.Abs(r.Time-float64(r.Received)/1e9) <= otherClock {
			p.hasBridgeClock.Store(true)
		}
		p.hasPublished.Store(true)
		server.Annotate(p.pub, r.Device.Addr, r.Device.Annotation)
		p.offset.Store(math.Float64bits(r.Time - time.Since(p.link.conn.opened).Seconds()))
	}
	p.pub.Publish(r.Device.Addr, r.Subtype, r.Time, r.Payload)
}

// hasOtherClock reports whether all stamps have been unrelated to the bridge's clock, as in a simulation that it does not relay.
func (p *port) hasOtherClock() bool { return p.hasPublished.Load() && !p.hasBridgeClock.Load() }

// clock returns the robot's time in s. It stops while a simulation pauses, but not while the
// link stalls, so that a client sees a stall as silence.
func (p *port) clock() float64 {
	conn := p.link.conn
	if ns, simulated := conn.Time(); simulated && !conn.Late() {
		return float64(ns) / 1e9
	}
	return time.Since(conn.opened).Seconds() + math.Float64frombits(p.offset.Load())
}

// Devices implements server.Driver. provide adds them.
func (p *port) Devices() []server.DeviceInfo { return nil }

// Attach implements server.Driver.
func (p *port) Attach(pub server.Publisher) { p.pub = pub }

// Open implements server.Driver.
func (p *port) Open(a player.Addr) error {
	if a.Interf == player.InterfaceTopic {
		p.link.setOpen(p, a.Index, true)
	}
	return nil
}

// Joined implements server.Joiner. A new session can open a topic before the previous one has closed it,
// and the bridge then does not send a latched message again.
func (p *port) Joined(a player.Addr, _ server.Client) {
	if a.Interf != player.InterfaceTopic {
		return
	}
	p.link.mu.Lock()
	defer p.link.mu.Unlock()
	if p.joined[a.Index] { // the first session has got it from Open
		p.link.repeatLatest(p, p.link.topics[a.Index])
	}
	p.joined[a.Index] = true
}

// Close implements server.Driver.
func (p *port) Close(a player.Addr) {
	if a.Interf == player.InterfaceTopic {
		p.link.setOpen(p, a.Index, false)
	}
}

// Handle answers requests for geometry. It accepts those to enable the motors, which Player programs
// send before they drive, and refuses all others. Velocities go to the Drive instead.
func (p *port) Handle(c *server.Call) {
	if power, ok := c.Payload.(*iface.Position2DPowerConfig); ok && power.State != 0 && !p.drive.ReadOnly() {
		c.Ack(nil)
		return
	}
	geometry := (*p.geometries.Load())[local(c.Header.Addr)]
	for _, answer := range iface.Answers(c.Header.Interf, geometry, nil) {
		if answer.Subtype == c.Header.Subtype {
			c.Ack(answer.Payload)
			return
		}
	}
	c.Nack(nil)
}

// Package stage runs a real Player process with Stage for one run of an experiment, and presents
// its readings as steps. See DESIGN.md.
package stage

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots/annotate"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/sim/simdriver"
)

const (
	// sensorWait is the simulated time for which the start waits for a device's first reading.
	sensorWait = time.Second
	// setupWait is the wall time for which the start waits for slow drivers and geometry.
	setupWait = 5 * time.Second
)

// World is a running Stage. Its time is 0 until the first Step, and commands wait for that step.
// All methods belong to one goroutine.
type World struct {
	config      Config
	names       []string
	connections []*connection
	robots      [][]*device // the base is first
	simulation  *device
	inbox       *inbox
	seeded      func() // reports that Stage has taken its seed

	ctx     context.Context // ends with Close
	cancel  func()
	reading sync.WaitGroup
	process *process

	originals    *strings.Replacer // see originalNames
	removeFolder func() error      // of the copied files

	delivered  map[*device]*player.Device // as the caller knows it
	payloads   map[streamKey]any          // reused by each reading
	publishers map[*connection]server.Publisher
	waiting    []command // for the first step
	hasBegun   bool
	origin     time.Duration // Stage's clock at time 0
	now        time.Duration
	speed      speed
	headStart  string // a warning
}

// newWorld makes the devices of a layout, which are not yet connected.
func newWorld(ctx context.Context, c Config) *World {
	w := &World{
		config: c, names: c.Layout.Robots, robots: make([][]*device, len(c.Layout.Robots)), inbox: newInbox(c.Layout.Interval, c.Timeout),
		delivered: map[*device]*player.Device{}, payloads: map[streamKey]any{}, publishers: map[*connection]server.Publisher{},
	}
	w.ctx, w.cancel = context.WithCancel(ctx)
	for _, p := range c.Layout.devices {
		d := &device{connection: w.connectionOf(p.port), addr: p.addr, alias: p.alias, driver: p.driver, model: p.model, robot: p.robot, isSimulated: p.driver == stageDriver}
		d.addr.Robot = uint32(p.port)
		d.connection.devices = append(d.connection.devices, d)
		d.connection.byAddr[p.addr] = d
		if w.simulation == nil && p.addr.Interf == player.InterfaceSimulation {
			w.simulation = d
		}
		if p.robot >= 0 {
			w.robots[p.robot] = append(w.robots[p.robot], d)
		}
	}
	for i, devices := range w.robots {
		at := slices.IndexFunc(devices, func(d *device) bool { return d.isSimulated && d.addr.Interf == player.InterfacePosition2D })
		w.robots[i] = slices.Concat(devices[at:at+1], devices[:at], devices[at+1:])
	}
	return w
}

func (w *World) connectionOf(port int) *connection {
	for _, c := range w.connections {
		if c.port == port {
			return c
		}
	}
	c := &connection{world: w, port: port, byAddr: map[player.Addr]*device{}}
	w.connections = append(w.connections, c)
	return c
}

// connect starts to read each port. movedPort returns where the process serves a port of the configuration.
func (w *World) connect(movedPort func(int) int) (err error) {
	// The caller applies the other settings, so that the poses here are always the true ones.
	settings := map[string]config.Robot{}
	for i, name := range w.names {
		base := w.robots[i][0]
		settings[name] = config.Robot{Model: base.model, Base: bare(base.addr).String(), Start: w.config.Settings(name).Start}
	}
	simulation := func() (*client.Client, uint16) { return w.simulation.connection.client(), w.simulation.addr.Index }
	budget := &annotate.Budget{}
	for _, c := range w.connections {
		session := client.Config{
			Address: net.JoinHostPort("127.0.0.1", strconv.Itoa(movedPort(c.port))), Dial: c.dial,
			ConnectTimeout: w.config.Timeout, SetupTimeout: setupWait,
			Handler: c, Relay: relay{c}, Group: c.robotOf, Raw: func(body []byte) { c.body = body },
		}
		if c.annotator, err = annotate.New(annotate.Config{Client: session, Robots: settings, Simulation: simulation, Budget: budget}); err != nil {
			return err
		}
	}
	for _, c := range w.connections {
		w.reading.Go(func() { _ = c.annotator.Run(w.ctx) }) // Down has the error
	}
	return nil
}

// awaitReadings waits until each robot has its true pose and each sensor a reading.
func (w *World) awaitReadings() error {
	limit := time.NewTimer(w.config.Timeout)
	defer limit.Stop()
	var upAt time.Duration // by Stage's clock
	for {
		readings, clock, err := w.inbox.latest()
		if err != nil {
			return err
		}
		lacking := w.lacking(readings)
		if lacking != "" {
			upAt = clock
		} else if clock-upAt >= sensorWait || w.hasAllSensors(readings) {
			break
		}
		select {
		case <-w.inbox.news:
		case <-limit.C:
			return fmt.Errorf("after %v, %s; if the world only loads slowly, raise --timeout", w.config.Timeout, cmp.Or(lacking, "Stage's clock has stopped"))
		case <-w.ctx.Done():
			return w.ctx.Err()
		}
	}
	for _, devices := range w.robots {
		for _, d := range devices {
			w.delivered[d] = d.described.Load()
		}
	}
	return nil
}

// lacking describes the first thing without which a run cannot start, or is empty.
func (w *World) lacking(readings []message) string {
	for _, c := range w.connections {
		if !c.isUp.Load() {
			return "Player does not answer"
		}
	}
	hasPose := map[*device]bool{}
	for _, m := range readings {
		if m.described != nil && m.described.Annotation.Source == player.SourceSimulation && !m.described.Annotation.Pending {
			hasPose[m.device] = true
		}
	}
	for i, devices := range w.robots {
		if !hasPose[devices[0]] {
			return "Stage has not reported the true pose of " + w.names[i]
		}
	}
	return ""
}

func (w *World) hasAllSensors(readings []message) bool {
	isHeard := map[*device]bool{}
	for _, m := range readings {
		isHeard[m.device] = true
	}
	for _, d := range slices.Concat(w.robots...) {
		if d.isSimulated && d.described.Load() != nil && !isHeard[d] {
			return false
		}
	}
	return true
}

// Robots returns the names of the robots.
func (w *World) Robots() []string { return w.names }

// Devices returns the current devices of the robot with an index in Robots. Its base is first.
func (w *World) Devices(robot int) (all []*player.Device) {
	for _, d := range w.robots[robot] {
		if described := w.delivered[d]; described != nil {
			all = append(all, described)
		}
	}
	return all
}

// Interval returns the simulated time of a step.
func (w *World) Interval() time.Duration { return w.config.Layout.Interval }

// Time returns the simulated time since the run began.
func (w *World) Time() time.Duration { return w.now }

// Clock is Time in s.
func (w *World) Clock() float64 { return seconds(w.now) }

func seconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1e6 }

// Due returns a channel that is ready when Step need not wait. Call it only after the first Step.
func (w *World) Due() <-chan time.Time { return w.inbox.due() }

// Latest passes the latest reading of each device to r, with a stamp in s. It does not start the run.
func (w *World) Latest(r simdriver.Receiver, stamp float64) {
	readings, _, _ := w.inbox.latest()
	for _, m := range readings {
		if payload, ok := w.decode(m); ok && w.delivered[m.device] != nil {
			r.Arrive(m.device.robot, player.Reading{Device: m.described, Subtype: m.subtype, Time: stamp, Payload: payload})
		}
	}
}

// Step waits for Stage's next step, and passes its readings to r and to the drivers of Ports.
func (w *World) Step(r simdriver.Receiver) error {
	if !w.hasBegun {
		w.begin(r)
	}
	select {
	case <-w.Due():
	case <-w.ctx.Done():
		return w.ctx.Err()
	}
	messages, clock, err := w.inbox.take()
	if err != nil {
		return w.explain(err)
	}
	w.now += w.Interval()
	w.speed.step(time.Now(), clock-w.origin, w.now)
	for _, m := range messages {
		w.deliver(r, m)
	}
	return nil
}

// begin makes the present time 0.
func (w *World) begin(r simdriver.Receiver) {
	w.hasBegun = true
	w.origin = w.inbox.begin()
	w.speed.began = time.Now()
	w.noteHeadStart()
	for _, c := range w.waiting {
		w.send(c)
	}
	w.waiting = nil
	for _, d := range slices.Concat(w.robots...) {
		w.deliver(r, message{device: d, described: d.described.Load()})
	}
}

func (w *World) deliver(r simdriver.Receiver, m message) {
	d := m.device
	isJudged := d.robot >= 0 && m.described != nil
	if isJudged && w.delivered[d] != m.described {
		w.delivered[d] = m.described
		r.Changed(d.robot, m.described)
	}
	if !m.isReading || m.stamp <= w.origin {
		return
	}
	stamp := seconds(m.stamp - w.origin)
	payload, ok := w.decode(m)
	if !ok {
		return
	}
	if publisher := w.publishers[d.connection]; publisher != nil {
		publisher.Publish(bare(d.addr), m.subtype, stamp, payload)
	}
	if isJudged {
		r.Arrive(d.robot, player.Reading{Device: m.described, Subtype: m.subtype, Time: stamp, Payload: payload})
	}
}

// decode returns a reading's payload, which is valid until the next one of its stream.
func (w *World) decode(m message) (payload any, ok bool) {
	known, isKnown := iface.Lookup(m.device.addr.Interf, player.Data, m.subtype)
	if !isKnown {
		return &iface.Raw{Body: m.body}, true
	}
	key := streamKey{m.device, m.subtype}
	if w.payloads[key] == nil {
		w.payloads[key] = known.New()
	}
	return w.payloads[key], known.Decode(m.body, w.payloads[key]) == nil
}

// Close ends the connections and the process, and removes the copied files.
func (w *World) Close() error {
	w.cancel()
	w.inbox.fail(context.Canceled) // stops its timer
	w.reading.Wait()
	if w.process != nil {
		w.process.stop()
	}
	if w.seeded != nil {
		w.seeded()
	}
	if w.removeFolder == nil {
		return nil
	}
	return w.removeFolder()
}

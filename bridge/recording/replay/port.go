package replay

import (
	"cmp"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/recording"
	"callboard/internal/concurrent"
	"callboard/player"
	"callboard/player/checkpoint"
	"callboard/player/iface"
	"callboard/player/server"
)

// driverName is what clients are told, as by Player's own reader.
const driverName = "readlog"

// logAddr is the device by which clients control the replay, on every port.
var logAddr = player.Addr{Interf: player.InterfaceLog}

// Port is one Player server of the recording: a server.Driver that serves the
// devices that it had, and log:0. All Ports of a Replay have one time line.
type Port struct {
	// Recorded is the TCP port at which it was dialed, or else the one in its messages.
	Recorded uint32
	// Robots are those behind it, in the order of the recording.
	Robots []string
	// Source is the number of the source that it is from: of the first, if its
	// robots are in several.
	Source int
	// World is the recorded world of its robots; "" if the recording names none.
	World string

	wasDialed   bool        // Recorded is from the address of a Player server
	addressedAs player.Addr // the host and port in its first robot's messages

	replay   *Replay
	infos    []server.DeviceInfo
	of       map[string][]string // devices by robot: "laser:0"
	byKey    map[key]*device
	pub      server.Publisher
	time     atomic.Uint64                 // bits of the newest message's time, in s
	endedAt  concurrent.Pointer[time.Time] // nil: it goes on
	everOpen atomic.Bool                   // since the replay began
	missed   uint64                        // messages before it was; of Run
}

// key is a device on its port.
type key struct {
	interf player.Interface
	index  uint16
}

// place is a device in a source.
type place struct {
	source int
	robot  string // as recorded
	key    key
}

// device is a recorded device, as it is served.
type device struct {
	port *Port
	addr player.Addr

	robot []*player.Device  // all recorded devices of its robot
	first player.Annotation // until the feed has read one

	described  *player.Device // the latest that a Stepper has played
	connection *connection
	annotation player.Annotation // as served; belongs to Run

	mu      sync.Mutex
	answers map[uint8]any // by subtype of the request; the payloads are not changed

	name      string // of its robot, as served
	commanded sync.Once

	everOpen atomic.Bool
	played   bool // one of its messages was due; belongs to Run
	read     bool // a client had it open then; belongs to Run
}

// arrange makes the ports, and finds out what cannot be served together.
func (r *Replay) arrange() error {
	r.devices = map[place]*device{}
	a := arrangement{replay: r, robots: map[string]*served{}, ports: map[recordedServer][]*Port{}}
	r.cfg.Sources = slices.Clone(r.cfg.Sources)
	for i, s := range r.cfg.Sources {
		if s.File == nil || s.Survey == nil {
			return fmt.Errorf("replay: source %d has no file or survey", i+1)
		}
		if s.SharesTopics && len(s.Survey.Robots) > 1 && !s.canShareTopics() {
			r.log.Warn("the bag has too many topics and robots, so each robot has only its own topics", slog.String("file", s.File.Name()))
			s.SharesTopics = false
			r.cfg.Sources[i] = s
		}
		robots, err := withTopics(s)
		if err != nil {
			return err
		}
		for _, robot := range robots {
			if err := a.add(i, robot); err != nil {
				return err
			}
		}
	}
	if len(r.ports) == 0 {
		return fmt.Errorf("replay: %s holds no messages of devices", r.cfg.Sources[0].File.Name())
	}
	r.numberPorts()
	for _, p := range r.ports {
		p.infos = append(p.infos, server.DeviceInfo{Interf: logAddr.Interf, Index: logAddr.Index, Driver: driverName})
	}
	return nil
}

// arrangement is how robots come to be served.
type arrangement struct {
	replay *Replay
	robots map[string]*served // by name
	ports  map[recordedServer][]*Port
}

// recordedServer identifies a Player server within a source.
type recordedServer struct {
	host, port    uint32
	dialed, world string
}

// served is a robot: in which sources it is, and its port.
type served struct {
	port       *Port
	sources    []int
	connection connection
}

// RobotName returns the name that a robot of the file has in the replay.
func (s *Source) RobotName(robot string) string {
	switch {
	case s.Name == "":
		return robot
	case len(s.Survey.Robots) == 1:
		return s.Name
	}
	return s.Name + "-" + robot
}

// add takes a robot of a source in. The same robot may be in several, one after
// the other: then they are parts of one recording.
func (a *arrangement) add(source int, robot recording.Robot) error {
	if len(robot.Devices) == 0 {
		return nil
	}
	src := &a.replay.cfg.Sources[source]
	name := src.RobotName(robot.Name)
	known := a.robots[name]
	if known == nil {
		dialed := robot.Player
		if !slices.ContainsFunc(robot.Devices, func(d *player.Device) bool { return !d.Annotation.Published }) {
			dialed = "publisher of " + name // it had no server to share
		}
		known = &served{port: a.port(source, robot.Devices, dialed, robot.World)}
		known.port.Robots = append(known.port.Robots, name)
		a.robots[name] = known
	}
	for _, i := range known.sources {
		if other := &a.replay.cfg.Sources[i]; overlap(other, src) {
			return fmt.Errorf("robot %s is in %s and, at the same time, in %s; give one of them another name: NAME=%s",
				name, other.File.Name(), src.File.Name(), src.File.Name())
		}
	}
	known.sources = append(known.sources, source)
	begun := begunDevices(robot)
	for _, d := range robot.Devices {
		if err := known.port.add(place{source, robot.Name, key{d.Interf, d.Index}}, name, d); err != nil {
			return err
		}
		if one := known.port.byKey[key{d.Interf, d.Index}]; one.robot == nil {
			one.robot = robot.Devices
			one.first = cmp.Or(begun[d.Addr], d).Resolved(robot.Devices)
			one.connection = &known.connection
			known.connection.devices = append(known.connection.devices, one)
		}
	}
	for _, answer := range robot.Answers {
		one := known.port.byKey[key{answer.Addr.Interf, answer.Addr.Index}]
		if one != nil && one.answers[answer.Subtype] == nil {
			one.answers[answer.Subtype] = answer.Payload
		}
	}
	return nil
}

// overlap reports whether two runs have a time in common.
func overlap(a, b *Source) bool {
	firstOfA, lastOfA := a.extent()
	firstOfB, lastOfB := b.extent()
	return firstOfA < lastOfB && firstOfB < lastOfA
}

// port returns the port that stands for the Player server of a robot's devices; a server
// of another source or world is another one. The dialed port takes precedence, because
// broker recordings of 0.8 have invented ports in their messages.
func (a *arrangement) port(source int, devices []*player.Device, dialed, world string) *Port {
	addr := devices[0].Addr
	addressedAs := player.Addr{Host: cmp.Or(addr.Host, localhost), Robot: addr.Robot}
	recorded := recordedServer{addressedAs.Host, addressedAs.Robot, dialed, world}
	number, wasDialed := recording.ServerPort(dialed)
	if wasDialed {
		recorded = recordedServer{port: number, dialed: dialed, world: world}
	}
	for _, p := range a.ports[recorded] {
		hasDevice := func(d *player.Device) bool { return p.byKey[key{d.Interf, d.Index}] != nil }
		isNamesake := p.addressedAs != addressedAs && slices.ContainsFunc(devices, hasDevice) // such as another broker's localhost
		if a.ofSource(p, source) && !isNamesake {
			return p
		}
	}
	p := &Port{Source: source, World: world, Recorded: recorded.port, wasDialed: wasDialed, addressedAs: addressedAs, replay: a.replay, byKey: map[key]*device{}, of: map[string][]string{}}
	a.replay.ports = append(a.replay.ports, p)
	a.ports[recorded] = append(a.ports[recorded], p)
	return p
}

// ofSource reports whether a port serves robots of the source.
func (a *arrangement) ofSource(p *Port, source int) bool {
	for _, name := range p.Robots {
		if slices.Contains(a.robots[name].sources, source) {
			return true
		}
	}
	return false
}

// localhost is 127.0.0.1 as Player has it; 0 stands for it, too.
const localhost = 0x0100007f

// add serves a device of a robot.
func (p *Port) add(at place, robot string, d *player.Device) error {
	one := p.byKey[at.key]
	if one == nil {
		one = &device{port: p, addr: player.Addr{Interf: d.Interf, Index: d.Index}, answers: map[uint8]any{}, name: robot}
		p.byKey[at.key] = one
		p.infos = append(p.infos, server.DeviceInfo{Interf: d.Interf, Index: d.Index, Driver: driverName})
		p.of[robot] = append(p.of[robot], one.addr.String())
	} else if !slices.Contains(p.of[robot], one.addr.String()) {
		return fmt.Errorf("device %s of robot %s also belongs to another robot on the Player server at port %d; expected one robot for each device",
			one.addr, robot, p.Recorded)
	}
	for _, answer := range iface.Answers(d.Interf, d.Geometry, d.Config) {
		one.answers[answer.Subtype] = answer.Payload
	}
	p.replay.devices[at] = one
	return nil
}

// RobotDevices returns the devices of each robot, as interface:index.
func (p *Port) RobotDevices() map[string][]string { return p.of }

// Clock returns the time of the log in s, for server.Config.Clock: that of the
// newest message, and after the end one that goes on, unless Config.PausesAtEnd is set.
func (p *Port) Clock() float64 {
	t := math.Float64frombits(p.time.Load())
	if at := p.endedAt.Load(); at != nil {
		t += time.Since(*at).Seconds()
	}
	return t
}

func (p *Port) setClock(t float64) {
	p.time.Store(math.Float64bits(t))
	p.endedAt.Store(nil)
}

// Devices lists those of the recording, then log:0.
func (p *Port) Devices() []server.DeviceInfo { return p.infos }

// Attach takes the way to publish.
func (p *Port) Attach(pub server.Publisher) {
	p.pub = pub
	for _, d := range p.byKey {
		d.annotate(d.first)
	}
}

// Open begins the replay, if it is the first.
func (p *Port) Open(a player.Addr) error {
	if d := p.byKey[key{a.Interf, a.Index}]; d != nil {
		d.everOpen.Store(true)
	}
	p.countTopic(a, 1)
	p.replay.open(p)
	return nil
}

// Close lets the replay rest once all devices are closed.
func (p *Port) Close(a player.Addr) {
	p.countTopic(a, -1)
	p.replay.close()
}

// Disconnected implements server.Disconnecter: the replay stops waiting for the client.
func (p *Port) Disconnected(c server.Client) {
	p.replay.followers.remove(c)
	p.replay.change(func() { delete(p.replay.consumers.idleBrokers, c) })
}

// Handle answers from the recording. A recorded robot obeys no command.
func (p *Port) Handle(c *server.Call) {
	if c.Header.Type != player.Request {
		// Player has no reply to a command, so only the log can report it.
		if d := p.byKey[key{c.Header.Interf, c.Header.Index}]; d != nil {
			d.commanded.Do(func() {
				p.replay.log.Warn("a replay ignores commands; the robot moves as recorded", slog.String("robot", d.name), slog.String("device", d.addr.String()))
			})
		}
		return
	}
	if c.Header.Interf == logAddr.Interf && c.Header.Index == logAddr.Index {
		if c.Header.Subtype == checkpoint.Subtype {
			p.replay.followers.confirm(p, c)
			p.replay.changed()
			return
		}
		p.replay.control(c, p.World)
		return
	}
	if payload := p.answer(c.Header.Addr, c.Header.Subtype); payload != nil {
		c.Ack(payload)
		return
	}
	c.Nack(nil)
}

// Handles reports whether a message is answered.
func (p *Port) Handles(a player.Addr, t player.Type, subtype uint8) bool {
	if t != player.Request {
		return false
	}
	if a.Interf == logAddr.Interf && a.Index == logAddr.Index {
		return controls(subtype)
	}
	return p.answer(a, subtype) != nil
}

// answer returns what the recording answers, nil if it does not.
func (p *Port) answer(a player.Addr, subtype uint8) any {
	d := p.byKey[key{a.Interf, a.Index}]
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.answers[subtype]
}

// learn takes an answer, annotation or outage that was recorded.
func (d *device) learn(subtype uint8, payload any) {
	if a, ok := payload.(*player.Annotation); ok {
		d.annotate(*a)
		return
	}
	if _, ok := payload.(disconnect); ok {
		d.connection.setDown(true)
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.answers[subtype] = payload
}

package recorder

import (
	"context"
	"fmt"
	"net"
	"path"
	"slices"
	"sync/atomic"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/bridge/robots/annotate"
	"callboard/bridge/robots/redial"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/player/joined"
)

// Server is a Player server to record.
type Server struct {
	Address string // host:port
	Robot   string // the robot that all its devices belong to; or
	// Robots are several, each with patterns of its devices.
	Robots  map[string][]string
	World   string   // the world they are in, "" if not known
	Devices []string // patterns of those to record, as laser or ranger:*; none: all that have data
	// Ports has its robots' devices on other ports; default: none.
	Ports joined.Ports
	// Settings are those of its robots, by name; default: none.
	Settings map[string]config.Robot
	// IsSimulated reports whether it serves a simulator, if its drivers do not show that; default: no.
	IsSimulated func() bool
	// Simulation has the robots' true poses if the server itself does not; default: none.
	Simulation *config.Simulation
	// OpenTimeout is how long a device may take to open; default 60 s.
	OpenTimeout time.Duration
	// Dial connects; nil is TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
}

// source is the session with one Player server. Its methods but those for
// configuration are the client's handler.
type source struct {
	recorder  *Recorder
	server    Server
	world     string // of its robots
	annotator *annotate.Annotator
	reckoners map[string]*reckoner // by robot
	redial    *redial.Server
	devices   map[player.Addr]*player.Device // by interface and index
	robots    []string                       // that are up
	told      bool                           // that the server does not answer

	simulation     *client.Client // of server.Simulation; nil: none
	simulationOnly bool           // nothing of this server is recorded

	hasAnswered atomic.Bool
}

func newSource(r *Recorder, s Server) (*source, error) {
	o := &source{recorder: r, server: s, redial: r.redials.Server(s.Address), reckoners: newReckoners(s, r.log)}
	connection := client.Config{
		Address: s.Address, Dial: s.Dial, Ports: s.Ports, Handler: o, Logger: r.log.With("player", s.Address),
		Open: func(a player.Addr) bool { return o.owner(a) != "" }, Twin: o.named, Group: o.owner, OpenTimeout: s.OpenTimeout,
		Wait: o.redial.Wait, Locate: r.atlas.Locate,
	}
	var err error
	o.annotator, err = annotate.New(annotate.Config{
		Client: connection, Robots: s.Settings, Simulation: o.simulationDevice, Budget: &r.polls, Reckoner: o.reckonerOf, FollowsSimulator: true,
	})
	if err != nil {
		return nil, fmt.Errorf("record: Player server %s: %w", s.Address, err)
	}
	return o, nil
}

// owner returns the robot of a device, "" if it is not to be recorded.
func (o *source) owner(a player.Addr) string {
	if !matches(o.server.Devices, a) {
		return ""
	}
	if o.server.Robots == nil {
		return o.server.Robot
	}
	for _, name := range sorting.Keys(o.server.Robots) {
		if matches(o.server.Robots[name], a) {
			return name
		}
	}
	return ""
}

// named reports whether a device is asked for by more than "*".
func (o *source) named(a player.Addr) bool {
	patterns := slices.Concat(o.server.Devices, o.server.Robots[o.owner(a)])
	return slices.ContainsFunc(patterns, func(p string) bool { return p != "*" && matches([]string{p}, a) })
}

// matches reports whether patterns ask for a device; none ask for all that have
// data.
func matches(patterns []string, a player.Addr) bool {
	if !iface.HasData(a.Interf) {
		return false
	}
	return len(patterns) == 0 || slices.ContainsFunc(patterns, func(p string) bool {
		whole, _ := path.Match(p, a.String())
		kind, _ := path.Match(p, a.Interf.String())
		return whole || kind
	})
}

// key of a device within the connection.
func key(a player.Addr) player.Addr { return player.Addr{Interf: a.Interf, Index: a.Index} }

func (o *source) put(rec recording.Record) {
	rec.World = o.world
	rec.Player = o.server.Address
	rec.Logged = now()
	o.recorder.Put(&rec)
}

func (o *source) describe(d client.Device) *player.Device {
	var robot string
	if old := o.devices[key(d.Addr)]; old != nil {
		robot = old.Robot // owner is too slow for a correction at every step
	} else {
		robot = o.owner(d.Addr)
	}
	return &player.Device{
		Addr: d.Addr, Robot: robot, World: o.world, Driver: d.Driver, Geometry: d.Geometry, Config: d.Config, Annotation: d.Annotation,
	}
}

// Up takes the devices of a session that begins.
func (o *source) Up(devices []client.Device) {
	o.redial.Connected()
	o.hasAnswered.Store(true)
	defer o.recorder.noteAnswer()
	o.told = false
	if o.simulationOnly {
		return
	}
	o.warnOfStage()
	o.world = o.presentWorld()
	o.recorder.answering.Do(func() { close(o.recorder.answered) })
	o.devices = make(map[player.Addr]*player.Device, len(devices))
	byRobot := map[string][]*player.Device{}
	o.robots = nil
	for _, d := range devices {
		known := o.describe(d)
		if known.Robot == "" {
			continue
		}
		o.devices[key(d.Addr)] = known
		if byRobot[known.Robot] == nil {
			o.robots = append(o.robots, known.Robot)
		}
		byRobot[known.Robot] = append(byRobot[known.Robot], known)
	}
	if len(o.devices) == 0 && len(o.annotator.Client().Opening()) == 0 {
		o.recorder.log.Warn("the Player server has no device to record", "player", o.server.Address)
	}
	for _, robot := range o.robots {
		o.put(recording.Record{Kind: recording.Up, Robot: robot, Devices: byRobot[robot]})
	}
}

// warnOfStage warns once that a device of real Stage stops for all clients when one closes it.
func (o *source) warnOfStage() {
	if !o.annotator.Client().IsStage() {
		return
	}
	o.recorder.stageWarning.Do(func() {
		o.recorder.log.Warn("when this recording ends, Stage stops the readings of other programs that use these devices",
			"player", o.server.Address, "hint", "beside a controller, keep a broker running and record with --broker")
	})
}

// Changed takes what was learned of a device later.
func (o *source) Changed(d client.Device) {
	known := o.describe(d)
	if known.Robot == "" {
		return
	}
	if o.devices[key(d.Addr)] == nil {
		o.warnOfStage()
	}
	o.devices[key(d.Addr)] = known
	kind := recording.Record{Kind: recording.Known, Robot: known.Robot, Device: known}
	if !slices.Contains(o.robots, known.Robot) {
		o.robots = append(o.robots, known.Robot)
		kind = recording.Record{Kind: recording.Up, Robot: known.Robot, Devices: []*player.Device{known}}
	}
	o.put(kind)
}

// Message takes a reading.
func (o *source) Message(h player.Header, payload any) {
	o.followWorld()
	if d := o.devices[key(h.Addr)]; d != nil {
		o.put(recording.Record{Kind: recording.Data, Robot: d.Robot, Device: d, Header: h, Payload: payload})
	}
}

// Round has nothing to record.
func (o *source) Round() {}

// Overflow reports that the server dropped messages. Whose they were is known
// only if the connection has one robot.
func (o *source) Overflow(lost uint64) {
	for _, robot := range o.robots {
		if len(o.robots) > 1 {
			lost = 0
		}
		o.put(recording.Record{Kind: recording.Lost, Robot: robot, Count: lost})
	}
}

// Down ends the session; the client connects again by itself. A recording that
// ends does not end the robots' sessions.
func (o *source) Down(err error) {
	if err == context.Canceled || err == context.DeadlineExceeded {
		return
	}
	for _, robot := range o.robots {
		o.put(recording.Record{Kind: recording.Down, Robot: robot})
	}
	for _, k := range o.reckoners {
		k.tracker.Disconnect(false, time.Now())
	}
	if !o.told {
		o.recorder.log.Warn("the Player server does not answer; retrying", "player", o.server.Address, "err", err)
	}
	o.told = true
	o.devices, o.robots = nil, nil
}

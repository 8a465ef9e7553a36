// Package annotate adds Callboard's knowledge to the devices of a Player server.
// Brokers and recorders both read through it, so a recording has the annotations
// of the live run. See DESIGN.md.
package annotate

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"

	"callboard/bridge/config"
	"callboard/bridge/drive/planners"
	"callboard/bridge/robots/odometry"
	"callboard/internal/concurrent"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

// Config is what an Annotator needs.
type Config struct {
	// Outcomes corrects the states of planners. Default: one that only recognises parking goals.
	Outcomes *planners.Outcomes

	// Client configures the connection. Its Handler receives annotated devices. Its
	// Group is required, and returns the name of a device's robot or "".
	Client client.Config
	Robots map[string]config.Robot // settings by name; default: none
	// Simulation returns the simulation device to use if the server has none, or a
	// nil client. Required.
	Simulation func() (*client.Client, uint16)
	Budget     *Budget // shared by all servers of a broker or recorder; required
	// Reckoner returns that of a robot, or nil. Default: no robot has one.
	Reckoner func(robot string) Reckoner
	// FollowsSimulator takes the trials from callboard sim. Default: only SetTrial and gateways begin them.
	FollowsSimulator bool
}

// Annotator stands between a client and its handler. Unless they are atomic, its
// fields belong to the handler's calls.
type Annotator struct {
	client.Handler // the next one

	config   Config
	client   *client.Client
	gateway  client.AnnotationRelay // nil without one
	log      *slog.Logger
	ctx      context.Context // of Run
	requests sync.WaitGroup
	polls    concurrent.Map    // robot name → *poll, for its atomic fields
	guesses  map[string]*guess // by robot
	warned   map[string]bool   // the keys that warnUnused has logged

	trial      trialState
	placements concurrent.Map            // robot name → *atomic.Uint32, the calls of Placed
	verdicts   concurrent.Map            // interface and index → *concurrent.Pointer[bool]; see SetOldStall
	stalls     map[player.Addr]*oldStall // by interface and index
	raw        []byte                    // the body of the message that follows

	session

	planner plannerState // belongs to the client's goroutine
}

// session is the state that ends with a connection.
type session struct {
	devices    map[player.Addr]*device // by interface and index
	robots     map[string]*robot
	listed     []player.Addr
	simulation simulation
	simulated  bool          // the server's converters convert a simulator's devices
	probe      chan struct{} // closed if an unopened device is a simulator's; nil: not asked
}

type robot struct {
	name     string
	settings config.Robot
	devices  []*device
	reckoner Reckoner // may be nil
	base     *device  // nil until findBase

	localizer player.Localizer // of its base, for the reckoner
}

type device struct {
	client.Device // as the client reported it
	robot         *robot
	reported      player.Annotation // to the next handler
	silent        bool
	decided       bool      // whether to poll, at the first reading
	exact         bool      // its odometry is the simulator's true pose
	poll          *poll     // nil: not polled
	stall         *oldStall // nil until its first position2d reading

	plain player.Annotation // reported, without pose
	pose  odometry.Pose     // from its robot's Reckoner
}

// New returns an Annotator with its client; Run connects.
func New(c Config) (*Annotator, error) {
	c.Outcomes = cmp.Or(c.Outcomes, &planners.Outcomes{})
	a := &Annotator{Handler: c.Client.Handler, config: c, log: cmp.Or(c.Client.Logger, slog.New(slog.DiscardHandler))}
	c.Client.Handler, c.Client.Silent, c.Client.Annotations, c.Client.Passive = a, a.silent, true, true
	a.guesses = map[string]*guess{}
	a.warned = map[string]bool{}
	a.stalls = map[player.Addr]*oldStall{}
	if next := c.Client.Raw; next != nil {
		c.Client.Raw = func(body []byte) {
			a.raw = body
			next(body)
		}
	}
	c.Client.Declared = a.declared
	c.Client.StageInterval = a.stageInterval
	c.Client.WatchGroups = true
	if gateway, ok := c.Client.Relay.(client.AnnotationRelay); ok {
		a.gateway, c.Client.Relay = gateway, &relay{AnnotationRelay: gateway, annotator: a}
	}
	var err error
	if a.client, err = client.New(c.Client); err != nil {
		return nil, err
	}
	return a, nil
}

// Client returns the client, for requests and commands.
func (a *Annotator) Client() *client.Client { return a.client }

// Run runs the client until ctx ends, and returns its error.
func (a *Annotator) Run(ctx context.Context) error {
	a.ctx = ctx
	defer a.requests.Wait()
	return a.client.Run(ctx)
}

// Moved reports that a robot's true pose or odometry has been set. It is safe for
// concurrent use.
func (a *Annotator) Moved(robot string) {
	if p, ok := a.polls.Load(robot); ok {
		p.(*poll).moved.Store(true)
	}
}

// HasDoubtfulModel reports whether the model with a robot's name may be another robot.
// It is safe for concurrent use.
func (a *Annotator) HasDoubtfulModel(robot string) bool {
	p, ok := a.polls.Load(robot)
	return ok && p.(*poll).doubtful.Load()
}

func key(a player.Addr) player.Addr { return player.Addr{Interf: a.Interf, Index: a.Index} }

// Up implements client.Handler.
func (a *Annotator) Up(devices []client.Device) {
	a.session = session{devices: make(map[player.Addr]*device, len(devices)), robots: map[string]*robot{}}
	a.trial.latest.Store(0)
	a.listed, _ = a.client.Devices() // the session exists during Up
	a.simulation = a.findSimulation()
	a.simulated = a.simulation.client != nil || slices.ContainsFunc(devices, simulated)
	annotated := make([]client.Device, len(devices))
	for _, d := range devices { // a ranger's settings depend on the others
		a.store(d)
	}
	for i, d := range devices {
		annotated[i] = a.annotate(a.devices[key(d.Addr)])
	}
	a.warnUnused()
	a.Handler.Up(annotated)
}

// Changed implements client.Handler.
func (a *Annotator) Changed(d client.Device) {
	changed := a.store(d)
	a.Handler.Changed(a.annotate(changed))
	for _, other := range changed.robot.devices {
		if other.Interf == player.InterfaceRanger && len(changed.robot.settings.Devices) > 0 {
			a.refresh(other)
		}
	}
	if !a.simulated && simulated(d) {
		a.markSimulated()
	}
}

// Message implements client.Handler. It reports a new correction before the
// reading that it applies to.
func (a *Annotator) Message(h player.Header, payload any) {
	if a.probe != nil && !a.simulated {
		select {
		case <-a.probe:
			a.markSimulated()
		default:
		}
	}
	if a.gateway == nil { // otherwise relay.Data has done it
		a.followTrial(h)
	}
	if h.Interf == player.InterfacePosition2D && a.gateway == nil {
		a.position(h, payload)
	}
	if state, ok := payload.(*iface.Position2DData); ok {
		if a.gateway == nil {
			a.followStall(h, state)
		}
		if state.Stall != 0 && a.HasOldStall(h.Addr) {
			state.Stall = 0
			clearStall(a.raw)
		}
	}
	if h.Interf == player.InterfacePosition3D {
		a.reckon(a.devices[key(h.Addr)], h.Timestamp, payload)
	}
	if estimate, ok := payload.(*iface.LocalizeData); ok {
		a.locate(h, estimate)
	}
	if report, ok := payload.(*iface.PlannerData); ok {
		payload = a.plannerPayload(h.Addr, report)
	}
	a.Handler.Message(h, payload)
}

// Down implements client.Handler.
func (a *Annotator) Down(err error) {
	for _, d := range a.devices {
		a.stopPolling(d)
	}
	a.session = session{}
	a.Handler.Down(err)
}

func (a *Annotator) silent(addr player.Addr, silent bool) {
	if d := a.devices[key(addr)]; d != nil {
		d.silent = silent
		a.refresh(d)
	}
	if next := a.config.Client.Silent; next != nil {
		next(addr, silent)
	}
}

// store keeps what the client reports about a device.
func (a *Annotator) store(from client.Device) *device {
	d := a.devices[key(from.Addr)]
	if d == nil {
		name := a.config.Client.Group(from.Addr)
		if a.robots[name] == nil {
			a.robots[name] = &robot{name: name, settings: a.config.Robots[name]}
			if a.config.Reckoner != nil {
				a.robots[name].reckoner = a.config.Reckoner(name)
			}
		}
		d = &device{robot: a.robots[name]}
		a.devices[key(from.Addr)], d.robot.devices = d, append(d.robot.devices, d)
	}
	if d.Addr != from.Addr || d.Annotation.Base != from.Annotation.Base {
		d.robot.base = nil
	}
	d.Device = from
	if d.Annotation.Source >= player.SourceSimulation {
		a.stopPolling(d)
	}
	if !a.simulated && a.probe == nil && player.Converts(d.Driver) {
		a.probeDrivers()
	}
	return d
}

// annotate merges everything that is known about a device, and notes the result
// as reported.
func (a *Annotator) annotate(d *device) client.Device {
	out := d.Device
	n := &out.Annotation
	a.takeSimulatorTrial(n)
	n.Silent = n.Silent || d.silent
	n.Simulated = n.Simulated || a.simulated && player.Converts(d.Driver)
	n.Trial += a.trial.applied.Number // a gateway's broker counts its own resets
	n.Resetting = n.Resetting || a.trial.applied.IsResetting
	settings := d.robot.settings
	switch p := d.poll; {
	case d.exact:
		n.Source, n.Correction = player.SourceSimulation, player.Transform{}
	case p != nil && (p.known || !p.overdue):
		n.Source, n.Correction, n.Pending = player.SourceSimulation, p.correction, !p.known
	case p != nil && p.guess.isRefuted() && settings.Start != nil:
		// The start pose is that model's too. Pinning keeps a query from applying it to a recording.
		settings.Start = nil
		n.Pinned = n.Pinned || !a.hasLocalizer(d.robot)
	}
	if alias, ok := d.settingsAlias(); ok {
		*n = settings.Annotate(alias, *n)
	}
	*n = settings.Annotate(d.Addr, *n)
	d.plain = *n
	applyPose(n, d.pose)
	d.reported = *n
	if a.gateway != nil {
		a.gateway.Annotated(d.Addr, *n)
	}
	return out
}

// settingsAlias is player.Device.SettingsAlias, if the robot has settings for devices.
func (d *device) settingsAlias() (player.Addr, bool) {
	if d.Interf != player.InterfaceRanger || len(d.robot.settings.Devices) == 0 {
		return player.Addr{}, false
	}
	robot := make([]*player.Device, len(d.robot.devices))
	for i, other := range d.robot.devices {
		robot[i] = other.described()
	}
	return d.described().SettingsAlias(robot)
}

func (d *device) described() *player.Device {
	return &player.Device{Addr: d.Addr, Geometry: d.Geometry, Annotation: d.Annotation}
}

// refresh reports a device if its annotation has changed.
func (a *Annotator) refresh(d *device) {
	before := d.reported
	if now := a.annotate(d); now.Annotation != before {
		a.Handler.Changed(now)
	}
}

// warnUnused logs settings for devices that their robot does not read, once for all connections.
func (a *Annotator) warnUnused() {
	devices := map[string][]*player.Device{}
	for name, r := range a.robots {
		for _, d := range r.devices {
			devices[name] = append(devices[name], d.described())
		}
	}
	for _, addr := range a.listed {
		mayBeTwin := addr.Interf == player.InterfaceLaser || addr.Interf == player.InterfaceSonar // listed, but never read
		if name := a.config.Client.Group(addr); a.devices[key(addr)] == nil && !mayBeTwin {
			devices[name] = append(devices[name], &player.Device{Addr: addr})
		}
	}
	settings := &config.Config{Robots: a.config.Robots}
	for _, warning := range settings.MissingDevices(devices) {
		if !a.warned[warning.Key] {
			a.warned[warning.Key] = true
			a.log.Warn(warning.Message, "key", warning.Key)
		}
	}
}

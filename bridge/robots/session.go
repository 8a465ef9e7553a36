package robots

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/drive/ledger"
	"callboard/bridge/drive/pilot"
	"callboard/bridge/drive/planners"
	"callboard/bridge/robots/annotate"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/layout"
	"callboard/bridge/robots/memory"
	"callboard/bridge/robots/poses"
	"callboard/bridge/robots/redial"
	"callboard/bridge/robots/rosrobot"
	"callboard/bridge/robots/shadow"
	"callboard/internal/concurrent"
	"callboard/internal/repeats"
	"callboard/internal/smallmap"
	"callboard/internal/sorting"
	"callboard/internal/wake"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

// session is the connection with one Player server, and its robots. It is the
// client's handler: except for testing, its fields belong to the client's
// goroutine once that runs.
type session struct {
	owner   *Robots
	server  Server
	client  *client.Client // nil for a published robot
	robots  []*robot
	devices smallmap.Map[device, *opened]
	begun   bool          // its server is connected, or its published robot is there
	stop    func()        // of one that was started
	ending  chan struct{} // closed by it

	annotator *annotate.Annotator // between the client and the session
	outcomes  planners.Outcomes
	redial    *redial.Server // nil for a ROS or published robot

	pong concurrent.Pointer[rosrobot.RoundTrip] // of a ROS bridge, until takeClock takes it

	relaysStamps bool // see player.RelaysStamps

	decoded time.Time    // when the newest message was
	raw     []byte       // its body
	holders atomic.Int32 // the number of robots whose holdsScan is set

	poseTime atomic.Int64 // µs, of the latest pose reported to the hub
	pace     poses.Pace   // as reported to the hub
	waits    atomic.Bool  // that pace is a replay's that waits for the broker
	playback atomic.Int32 // a client.Playback

	lastReport proximity.Report // of a published robot; see repeatValues

	nextWorld concurrent.Pointer[string] // see acceptWorld

	isRetired atomic.Bool // its robots have passed their records on

	lane      lane
	stopwatch stopwatch
	backlog   backlogWatch
	turn      turn

	// testing is held while readings are tested, see Robots.Barrier.
	testing    sync.Mutex
	advanceDue atomic.Bool // the next reading is to call advance

	simulation concurrent.Pointer[session] // with the Player server that server.Simulation names; nil: none is known
	simulated  atomic.Bool                 // there is that one, or this server has a simulation

	stands gate          // open while the session stands
	upped  chan struct{} // holds one: a session has begun
	planMu sync.Mutex
	world  string // that the server's map is of, once that is known
	plan   []byte // of it, as JSON

	configured ledger.Server // its layout is in the order of robots; zero for a published robot
	commanded  pilot.Server  // as pilots see it
}

// device identifies a device within one connection.
type device struct {
	interf player.Interface
	index  uint16
}

// opened is a device that readings may come from.
type opened struct {
	robot   *robot
	known   *player.Device
	guide   bool
	dormant bool // see client.Config.Passive
	moving  bool // its latest reading had a velocity
}

// noteVelocity tells the pilot when the device comes to rest.
func (o *opened) noteVelocity(v iface.Pose2D) {
	was := o.moving
	if o.moving = v != (iface.Pose2D{}); was && !o.moving {
		o.robot.pilot.Rested(o.known.Addr)
	}
}

// resetDevices forgets all devices, as the session begins or ends.
func (s *session) resetDevices(begun bool) {
	s.devices = smallmap.Map[device, *opened]{}
	s.begun = begun
	s.resetPace(begun)
}

func (s *session) isDormant(a player.Addr) bool {
	s.testing.Lock()
	defer s.testing.Unlock()
	o := smallmap.Get(&s.devices, device{a.Interf, a.Index})
	return o != nil && o.dormant
}

func newSession(owner *Robots, server Server) (*session, error) {
	s := &session{owner: owner, server: server, upped: make(chan struct{}, 1), ending: make(chan struct{})}
	s.configured = ledger.Server{Address: server.Address, Fleet: server.Turn != 0, Layout: layoutOf(server), Borrowed: server.Ports.Borrowed}
	s.commanded = pilot.Server{Address: server.Address, IsUp: s.stands.isOpen, Outcomes: &s.outcomes}
	for _, r := range s.configured.Layout.Robots {
		s.addRobot(r.Name, r.Patterns)
	}
	s.expectConfiguredPoses()
	connection := client.Config{
		Address: server.Address,
		Dial:    s.dial,
		Ports:   server.Ports,
		Jitter:  server.Jitter,
		Open: func(a player.Addr) bool {
			return s.robotOf(a) != nil && a.Interf != player.InterfaceTopic || a.Interf == player.InterfaceMap
		},
		Twin:    s.named,
		Topic:   s.wantsTopic,
		Handler: s,
		Group: func(a player.Addr) string {
			if r := s.robotOf(a); r != nil {
				return r.name
			}
			return ""
		},
		Relay:  server.Relay,
		Raw:    func(body []byte) { s.raw = body },
		Room:   s.room,
		Pace:   s.takePace,
		Clock:  s.takeClock,
		Logger: owner.log.With("player", server.Address),

		StillHolding: func() bool { return s.holders.Load() > 0 },
		DeviceClock:  s.takeDeviceClock,
		OpenTimeout:  server.OpenTimeout,
		AcceptWorld:  s.acceptWorld,
		HasConsumer:  s.hasConsumer,
		Playback:     s.takePlayback,
		Locate:       owner.atlas.Locate,
	}
	if server.ROS != nil { // its source does the backing off
		connection.BackoffMin = 50 * time.Millisecond
		connection.BackoffMax = 500 * time.Millisecond
	} else {
		s.redial = owner.redials.Server(server.Address)
		connection.Wait = s.redial.Wait
	}
	var err error
	s.annotator, err = annotate.New(annotate.Config{Client: connection, Robots: server.Settings, Simulation: s.simulationDevice, Budget: &owner.polls, Outcomes: &s.outcomes, Reckoner: s.reckonerOf})
	if err != nil {
		return nil, fmt.Errorf("robots: Player server %s: %w", server.Address, err)
	}
	s.client = s.annotator.Client()
	s.commanded.Connection = reckonedConnection{Client: s.client, robotOf: s.robotOf}
	s.commanded.SilentSince = s.client.StageSilentSince
	if relay, ok := server.Relay.(probeRelay); ok {
		relay.AttachProbes(s.askClock)
	}
	if server.Attach != nil {
		server.Attach(s.client)
	}
	return s, nil
}

func layoutOf(server Server) layout.Layout {
	var robots []layout.Robot
	if server.Robots == nil && server.Robot != "" {
		robots = append(robots, layout.Robot{Name: server.Robot, Patterns: server.Devices})
	}
	for _, name := range sorting.Keys(server.Robots) {
		robots = append(robots, layout.Robot{Name: name, Patterns: server.Robots[name]})
	}
	return layout.New(robots)
}

// robotOf returns which robot a device belongs to. nil means that it is not to be opened.
func (s *session) robotOf(a player.Addr) *robot {
	if i, ok := s.configured.Layout.Owner(a); ok {
		return s.robots[i]
	}
	return nil
}

// named reports whether a device is asked for by more than "*".
func (s *session) named(a player.Addr) bool {
	r := s.robotOf(a)
	return r != nil && slices.ContainsFunc(r.patterns, func(p string) bool { return p != "*" && layout.Wanted([]string{p}, a) })
}

// Up takes the devices of a session that begins.
func (s *session) Up(devices []client.Device) {
	if s.redial != nil {
		s.redial.Connected()
	}
	s.testing.Lock()
	defer s.testing.Unlock()
	s.resetDevices(true)
	s.warnOfStage()
	listed, _ := s.client.Devices() // none, if it has gone away again
	s.expectListedPoses(listed)
	s.noteClocks(devices)
	s.simulated.Store(s.simulation.Load() != nil || slices.ContainsFunc(listed, func(a player.Addr) bool { return a.Interf == player.InterfaceSimulation }))
	for _, r := range s.robots {
		r.pilot.ForgetGuides()
	}
	byRobot := map[*robot][]*player.Device{}
	topics := map[*robot][]client.Device{}
	for _, d := range devices {
		if r := s.robotOf(d.Addr); d.Interf == player.InterfaceTopic {
			topics[r] = append(topics[r], d)
		} else if r != nil {
			known := s.describe(r, d)
			smallmap.Put(&s.devices, device{d.Interf, d.Index}, &opened{robot: r, known: known, guide: r.pilot.NoteDevice(d), dormant: d.Dormant})
			byRobot[r] = append(byRobot[r], known)
		}
	}
	for _, r := range s.robots {
		if len(byRobot[r])+len(topics[r]) == 0 {
			r.away(fmt.Errorf("the Player server %s has no device of this robot, or has opened none yet", s.server.Address))
			continue
		}
		r.begin(byRobot[r])
		for _, d := range topics[r] {
			s.takeTopic(d)
		}
		r.up(byRobot[r])
		r.warnOfSeveralBases(byRobot[r])
		for _, d := range byRobot[r] {
			r.noteSilence(d)
		}
		r.joinOutage(byRobot[r])
	}
	s.joinTrial()
	s.stands.open()
	s.connectPilots(listed)
	s.wantPlan()
}

// warnOfStage warns once that a device of real Stage stops for all clients when one closes it.
func (s *session) warnOfStage() {
	if !s.client.IsStage() {
		return
	}
	s.owner.stageWarning.Do(func() {
		s.owner.log.Warn("when this broker exits, Stage stops the readings of other programs that use these devices",
			"player", s.server.Address, "hint", "connect controllers to the broker's gateway (--gateway), not to Stage")
	})
}

// wantPlan has the server asked for its map.
func (s *session) wantPlan() { wake.Signal(s.upped) }

func (s *session) describe(r *robot, d client.Device) *player.Device {
	return &player.Device{
		Addr: d.Addr, Robot: r.name, World: s.server.World, Driver: d.Driver,
		Geometry: d.Geometry, Config: d.Config, Annotation: d.Annotation,
	}
}

// Changed takes what was learned of a device later, or a device that has opened since Up.
func (s *session) Changed(d client.Device) {
	s.testing.Lock()
	defer s.testing.Unlock()
	if d.Interf == player.InterfaceMap {
		s.wantPlan()
	}
	if d.Interf == player.InterfaceTopic {
		s.takeTopic(d)
		return
	}
	o := smallmap.Get(&s.devices, device{d.Interf, d.Index})
	if o == nil {
		if o = (&opened{robot: s.robotOf(d.Addr)}); o.robot == nil {
			return
		}
		smallmap.Put(&s.devices, device{d.Interf, d.Index}, o)
		s.warnOfStage()
		defer o.robot.pilot.Opened(layout.Bare(d.Addr))
	}
	r := o.robot
	known := s.describe(r, d)
	news := o.known == nil || o.known.Annotation.Silent != d.Annotation.Silent
	old := o.known
	o.known = known
	o.guide = r.pilot.NoteDevice(d)
	o.dormant = d.Dormant
	if r.followOutage(old, known) {
		return
	}
	if d.Annotation.Silent { // no reading follows that would carry the change
		s.decoded = time.Now()
		r.past.add(entry{at: s.decoded, device: known, silent: true})
	}
	if r.isUp() {
		r.changed(known)
		r.learned(known)
	} else {
		r.begin([]*player.Device{known})
		r.up([]*player.Device{known})
	}
	if news {
		r.noteSilence(known)
	}
}

// Message takes one reading.
func (s *session) Message(h player.Header, payload any) {
	s.owner.turns.takeReading(&s.turn, len(s.robots))
	o := smallmap.Get(&s.devices, device{h.Interf, h.Index})
	if o == nil {
		return
	}
	s.testing.Lock()
	defer s.testing.Unlock()
	s.decoded = time.Now()
	if o.robot.mute {
		o.robot.reviewSilence(o.known)
	}
	o.robot.playerTime, o.robot.hasTime = h.Timestamp, true
	if h.Interf == player.InterfaceCustom {
		s.owner.fields.note(payload)
	}
	state, isPosition := payload.(*iface.Position2DData)
	if isPosition {
		o.noteVelocity(state.Vel)
	}
	reading := player.Reading{Device: o.known, Subtype: h.Subtype, Time: h.Timestamp, Payload: payload, Body: s.raw}
	s.stopwatch.noteReading(s.decoded)
	s.stopwatch.start(o.robot, &s.lane, s.decoded)
	holdsScan := o.robot.arrive(reading)
	s.noteHolding(o.robot, holdsScan)
	s.stopwatch.stop()
	o.robot.countReading(o.known.Addr, h.Subtype, h.Timestamp)
	if s.advanceDue.Load() {
		s.advanceDue.Store(false)
		s.advance(s.arrival())
	}
	if o.guide {
		if _, corrected := payload.(*iface.PlannerData); corrected {
			payload = s.annotator.PlannerReport()
		}
		o.robot.pilot.ObserveGuide(h.Addr, payload)
	}
	if isPosition {
		o.robot.pilot.ObservePosition(h, state)
		o.robot.observeReset(o.known, h.Timestamp, state)
	}
	if h.Interf == player.InterfaceActarray || h.Interf == player.InterfaceLimb {
		o.robot.pilot.ObserveArm(h.Addr, h.Timestamp, payload)
	}
}

// noteHolding counts the robots that wait for a Round.
func (s *session) noteHolding(r *robot, holdsScan bool) {
	switch {
	case holdsScan && !r.holdsScan:
		s.holders.Add(1)
	case !holdsScan && r.holdsScan:
		s.holders.Add(-1)
	}
	r.holdsScan = holdsScan
}

// Round releases readings that were held for completion.
func (s *session) Round() {
	s.testing.Lock()
	defer s.testing.Unlock()
	for _, r := range s.robots {
		r.flush()
		s.noteHolding(r, false)
	}
}

// Overflow reports that the server dropped readings for want of room. Which
// robot they were of is known only if the connection has one.
func (s *session) Overflow(lost uint64) {
	s.testing.Lock()
	defer s.testing.Unlock()
	for _, r := range s.robots {
		n := lost
		if len(s.robots) > 1 {
			n = 0
		}
		r.overflow(n)
		if r.behind() {
			r.shadow.Overflow(r.instant())
		}
	}
}

// Down ends the session; the client connects again by itself.
func (s *session) Down(err error) {
	s.owner.atlas.Disconnected(s.server.Address)
	s.testing.Lock()
	defer s.testing.Unlock()
	s.resetDevices(false)
	s.stands.shut()
	for _, r := range s.robots {
		r.pilot.Disconnected()
	}
	s.depart()
	s.setPace(poses.Disconnected)
	for _, r := range s.robots {
		r.end()
		r.reckoning.disconnect(err)
		r.forgetTopics()
		r.inOutage = false
		r.away(err)
	}
}

func (s *session) addRobot(name string, patterns []string) *robot {
	s.stopwatch.fairness = s.owner.fairness
	r := &robot{name: name, patterns: patterns, session: s, state: protocol.RobotAway, since: s.now()}
	r.record.Store(new(memory.Entry))
	r.pilot = s.owner.newPilot(r, len(s.robots))
	s.robots = append(s.robots, r)
	c := &s.owner.config
	emit := func(m *subscribe.Matched) {
		if r.collects {
			r.matched = append(r.matched, m)
		} else {
			s.notePost()
			c.Sink.Matched(name, m, s.decoded)
		}
	}
	if c.Recorder != nil {
		r.trail = s.owner.trail(name)
		emit = func(m *subscribe.Matched) { r.matched = append(r.matched, m) }
	}
	r.reckoning.robot = r
	r.matching = c.Matcher.NewSession(subscribe.SessionConfig{Robot: name, World: s.server.World, Emit: emit, Failed: c.Sink.Failed, Initial: true, Pack: true, Report: r.reckoning.report, PoseDoubt: r.reckoning.poseDoubt, Sight: s.owner.sighted, Clock: s.now, Arrival: s.arrival, Live: true, Places: r.placesConfig()})
	r.matching.KeepTimers(subscribe.TimersConfig{OwnerOf: s.owner.ownerOf, Begun: r.noteRecordChange})
	if c.Shadow && !s.owner.tookOver {
		r.shadow = shadow.NewRobot(r.matching, r.trail)
		r.shadow.Annotate = r.annotatePublished
	}
	s.owner.addCore(r)
	return r
}

// addCore gives a robot its core, and what carries out the core's decisions.
func (r *Robots) addCore(one *robot) {
	s := one.session
	one.delayed = one.shadow != nil
	one.clips = r.clips.NewRecorder(one.name, s.worldName)
	config := core.Config{Name: one.name, Clock: s.now, Output: one.carryOut, Exclusion: &one.guard, Standby: one.delayed}
	if !one.delayed {
		config.Clients = one.matching
	}
	one.core = core.NewLive(config)
	one.guard = guard{core: one.core, robot: one.name, pilot: one.pilot, clips: one.clips, log: r.ruleLog, isAway: s.isAway}
	one.guard.excesses = repeats.New(r.ruleLog, r.log)
	one.guard.deadline.Store(math.Float64bits(math.Inf(1)))
	one.core.Follow(subscribe.SessionConfig{
		Robot: one.name, World: s.server.World, Bare: true, Clock: s.now, Arrival: s.arrival,
		Report:    func(proximity.Report) {}, // the clients' session reports its poses
		OnlyTicks: true,
		Observe:   one.clips.Observe,
		Retested:  one.clips.Observe,
	}, r.config.RuleMatcher.NewSession)
	one.guard.setRules(r.rulebook.Load())
	one.reckoning.setRules(r.rulebook.Load())
}

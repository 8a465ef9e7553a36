package robots

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/drive/pilot"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/explain"
	"callboard/bridge/robots/memory"
	"callboard/bridge/robots/shadow"
	"callboard/internal/concurrent"
	"callboard/internal/smallmap"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/client"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// robot is one robot: its readings' matching, its commands, and its state.
type robot struct {
	name     string
	patterns []string // of its devices; none means all that conditions know
	session  *session
	core     *core.Robot
	matching *subscribe.Session // of the clients
	delayed  bool               // matching has a view of its own, which has followed an active broker
	clips    ClipRecorder
	trail    *shadow.Trail        // nil: of no pair
	shadow   *shadow.Robot        // of a standby; nil: it goes by itself
	matched  []*subscribe.Matched // by what is being tested, of a pair
	pilot    *pilot.Pilot
	resumed  *int64 // µs: the last tick before a takeover, until a later one is tested

	probedDevice     concurrent.Pointer[player.Addr] // names it to a gateway that serves several servers
	hadOtherIdentity atomic.Bool                     // than the one that its ROS source has just been given

	departed chan struct{} // closed when its last tick is tested; see session.depart

	forgetting bool // forget has dropped an open ROS sensor, and the next session has yet to begin; guarded by the testing lock
	forgotten  bool // its world does not miss it; guarded by the testing lock

	resetWatch concurrent.Pointer[resetWatch] // nil unless it is being reset
	suspension suspension
	oldStalls  []player.Addr // as a standby has them from the active

	record         concurrent.Pointer[memory.Entry]
	isRecordDue    atomic.Bool // see noteRecordChange
	hasServedLimit atomic.Bool // a limit's fleet function has read it; a cut link does not end that

	holdsScan    bool // for completion, since its latest message
	skipsChanged bool // since the last applySkips
	inOutage     bool // see followOutage

	presses         robotPresses
	publishedInputs []*publishedInput
	lateChange      lateChange
	awayRules       *awayRules   // nil unless a reading was published since its server left
	limitRoseAt     atomic.Int64 // µs, Unix: when one of its limits or latches last became true

	published  []*player.Device // of this connection
	collects   bool             // matches go to matched, also outside a pair
	playerTime float64          // s, of the latest Player reading
	hasTime    bool

	topics      map[uint16]*player.Topic // by index; written with the testing lock and mu
	namedTopics []string                 // see reviewTopics

	lastPausedAt   atomic.Int64  // µs, when it was last known to be paused; 0: never
	pausedUntil    atomic.Uint64 // the bits of input.Record.PausedUntil
	warnedOfClocks bool
	clockWarning   clockWarning
	mirrorWarning  string // the latest that was logged
	loggedJumps    int
	startingUntil  float64 // s, Unix; 0 unless its last supply was Starting

	mu      sync.Mutex
	state   string
	since   float64 // s, Unix
	devices []*player.Device
	meters  smallmap.Map[device, *meter]
	lost    uint64
	// silent are the devices that were told to be away, since when. What fell
	// silent in a session is up with the next one.
	silent   map[string]float64
	silences uint64
	mute     bool // it is up, but reported as away; written with the testing lock, too
	err      error

	// The large parts are last, so that a reading finds the rest in few cache lines.
	past   past
	guard  guard
	bounds bounds

	reckoning reckoning
}

// now is Unix time in s.
func (s *session) now() float64 { return float64(s.owner.config.Clock.Micro()) / 1e6 }

// succeed takes over from the robot of a replaced session. If it reads the same devices, the
// replacement is only a reconnect, and ends no fault.
func (r *robot) succeed(old *robot) {
	r.pilot.Succeed(old.pilot)
	old.session.testing.Lock()
	defer old.session.testing.Unlock()
	hasSameDevices := r.hasDevicesOf(old)
	r.forgotten = old.forgotten
	for _, in := range old.publishedInputs {
		r.publishedInputs = append(r.publishedInputs, new(*in))
	}
	if !hasSameDevices || r.session.server.World != old.session.server.World {
		r.recall()
	}
	if hasSameDevices {
		r.core.Succeed(old.core)
		if r.delayed {
			r.matching.Succeed(old.matching)
		}
	}
}

func (r *robot) up(devices []*player.Device) {
	r.mu.Lock()
	r.state, r.since, r.devices, r.err = protocol.RobotUp, r.session.now(), devices, nil
	heard := sorting.Keys(r.silent)
	clear(r.silent)
	r.meters = smallmap.Map[device, *meter]{}
	r.mu.Unlock()
	r.session.owner.comings.Info("robot up", "robot", r.name, "player", r.session.server.Address, "devices", len(devices))
	r.tell(Event{State: protocol.RobotUp, Devices: addresses(devices), Bounds: r.bounds.of(devices)})
	for _, device := range heard {
		r.tell(Event{State: protocol.RobotUp, Device: device})
	}
	if r.session.client != nil {
		r.expectPublished()
	}
}

// tellAgain tells what has become of the robot as if it had just happened.
func (r *robot) tellAgain() {
	r.mu.Lock()
	up, devices, silent, mute := r.state == protocol.RobotUp, r.devices, sorting.Keys(r.silent), r.mute
	r.mu.Unlock()
	if !up {
		return
	}
	r.tell(Event{State: protocol.RobotUp, Devices: addresses(devices), Bounds: r.bounds.of(devices)})
	for _, device := range silent {
		r.tell(Event{State: protocol.RobotAway, Device: device})
	}
	if mute {
		r.tell(Event{State: protocol.RobotAway})
	}
}

// silence notes that a device has fallen silent, or is heard again.
func (r *robot) silence(device string, silent bool) {
	r.mu.Lock()
	state := protocol.RobotUp
	if silent {
		if r.silent == nil {
			r.silent = map[string]float64{}
		}
		state, r.silent[device] = protocol.RobotAway, r.session.now()
		r.silences++
	} else {
		delete(r.silent, device)
	}
	r.mu.Unlock()
	r.tell(Event{State: state, Device: device})
}

func (r *robot) away(err error) {
	r.mu.Lock()
	changed := r.state == protocol.RobotUp
	if changed {
		r.state, r.since, r.devices, r.mute = protocol.RobotAway, r.session.now(), nil, false
	}
	news := err != nil && (r.err == nil || r.err.Error() != err.Error())
	r.err = err
	r.mu.Unlock()
	switch comings, player := r.session.owner.comings, r.session.server.Address; {
	case errors.Is(err, context.Canceled): // this broker stops
	case changed:
		comings.Info("robot away", "robot", r.name, "player", player, "error", err)
	case news && errors.Is(err, client.ErrTooManyDevices):
		comings.Warn("robot refused", "robot", r.name, "player", player, "error", err)
	case news:
		comings.Warn("robot unreachable", "robot", r.name, "player", player, "error", err)
	}
	if changed {
		r.tell(Event{State: protocol.RobotAway})
	}
}

func (r *robot) overflow(lost uint64) {
	r.mu.Lock()
	r.lost += lost
	r.mu.Unlock()
	r.clips.Lost(lost)
	r.tell(Event{State: protocol.RobotOverflow, Lost: lost})
}

// placed is called when the name of the robot's world has become known.
func (r *robot) placed() {
	r.mu.Lock()
	up, devices := r.state == protocol.RobotUp, r.devices
	r.mu.Unlock()
	if up {
		r.tell(Event{Devices: addresses(devices), Bounds: r.bounds.of(devices)})
	}
}

func addresses(devices []*player.Device) []string {
	names := make([]string, len(devices))
	for i, d := range devices {
		names[i] = d.Addr.String()
	}
	return names
}

// learned takes a device of a robot that is up: a new one, or one of which more is known.
func (r *robot) learned(d *player.Device) {
	r.mu.Lock()
	r.devices = slices.Clone(r.devices)
	i := slices.IndexFunc(r.devices, func(old *player.Device) bool { return old.Interf == d.Interf && old.Index == d.Index })
	news := i < 0 || d.Config != r.devices[i].Config // bounds come of it
	if i < 0 {
		r.devices = append(r.devices, d)
	} else {
		r.devices[i] = d
	}
	devices := r.devices
	r.mu.Unlock()
	if news {
		r.tell(Event{Devices: addresses(devices), Bounds: r.bounds.of(devices)})
	}
}

// tell completes an event and hands it to the sink.
func (r *robot) tell(e Event) {
	e.Robot, e.World, e.Since, e.Turn = r.name, r.session.worldName(), r.session.now(), r.session.server.Turn
	r.session.owner.config.Sink.Robot(e)
}

// describe lists the robot among so many.
func (r *robot) describe(listed int) Robot {
	stats, driver, rules := r.matching.Stats(), r.pilot.Driver(), r.guard.describe(listed)
	hold := r.pilot.Hold()
	replay := r.replayState()
	r.mu.Lock()
	defer r.mu.Unlock()
	out := Robot{
		Robot: r.name, World: r.session.worldName(), Player: r.session.server.Address,
		Simulated: r.session.simulated.Load(), Driver: driver, Published: r.session.client == nil,
		State: r.state, Since: r.since, Devices: make([]Device, len(r.devices)), Lost: r.lost, Silences: r.silences,
		Readings: stats.Readings, Matched: stats.Matched, Failures: stats.Failures, Skipped: stats.Skipped, Rules: rules,
	}
	out.Hold = hold
	out.ClockWarning = r.clockWarning.String()
	out.Paused = r.session.now() < math.Float64frombits(r.pausedUntil.Load())
	out.Replay = replay
	out.ReplayPaused = r.session.client != nil && r.session.client.ReplayPaused()
	out.ReplayWaiting = out.ReplayPaused && r.session.client.ReplayAwaitsConsumer()
	out.Paused = out.Paused || out.ReplayPaused
	out.WorldFromMap = out.World != r.session.server.World
	for i, d := range r.devices {
		out.Devices[i] = newDevice(d, r.devices)
		out.Devices[i].Silent = r.silent[d.Addr.String()]
		if m := smallmap.Get(&r.meters, device{d.Interf, d.Index}); m != nil {
			out.Devices[i].Rate, out.Devices[i].Period = m.rate(time.Now()), m.period()
		}
	}
	if base := player.Base(r.devices); base != nil {
		source, ok := r.matching.PoseSource() // it knows about localizers
		if !ok {
			source = base.Annotation.Source
		}
		out.Base, out.PoseSource, out.SharedOdometry = base.Addr.String(), source.String(), r.sharesOdometry()
	}
	if server := r.session.server; server.Gateway != nil {
		out.Gateway, out.Number = server.Gateway(r.name)
		for i, d := range r.devices {
			if index, ok := server.GatewayIndex(r.name, d.Addr); ok {
				out.Devices[i].GatewayIndex = &index
			}
		}
	}
	if r.err != nil {
		out.Error = r.err.Error()
	}
	if r.session.mayBePaused() {
		out.Error = explain.SilentStage
	}
	if r.mute {
		out.State, out.Error = protocol.RobotAway, r.silenceCause()
	}
	return out
}

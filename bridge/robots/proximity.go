package robots

import (
	"slices"
	"sync"
	"time"

	"callboard/bridge/robots/poses"
	"callboard/bridge/robots/presses"
	"callboard/internal/concurrent"
	"callboard/internal/metric"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/proximity"
)

// comparing is the state of conditions across robots.
type comparing struct {
	hub    *poses.Hub
	remote concurrent.Pointer[[]Placement]

	purposes concurrent.Pointer[map[uint64]purpose] // by argument

	changing       sync.Mutex           // guards the six below
	kept           []condition.Argument // see keepAsked
	asked          []condition.Argument // of other brokers' fleet functions
	clients, rules []*subscribe.Subscription
	share          bool     // another broker needs poses
	warned         []string // the rules' odometry warnings, as last logged

	mu       sync.Mutex
	subs     []*subscribe.Subscription // of clients and rules
	selected map[string]int            // local robots that subs select, by world
}

// Poses returns the hub that collects the robots' poses.
func (r *Robots) Poses() *poses.Hub { return r.comparing.hub }

// Unplaced returns, sorted, the robots that are missing from a world's latest tick although
// they have or had a position device. It is empty unless a subscription compares the world's
// robots. It is safe for concurrent use. The caller must not change the result.
func (r *Robots) Unplaced(world string) []string { return r.comparing.hub.Unplaced(world) }

// Late returns the robots whose poses have missed a tick of a world within the given time.
func (r *Robots) Late(world string, within time.Duration) []string {
	return r.comparing.hub.Late(world, within)
}

// Compare takes all installed subscriptions that use proximity, whether another broker needs
// poses, and the arguments of fleet functions that other brokers need. When it returns, the hub
// has the pose of every robot that is needed.
func (r *Robots) Compare(subs []*subscribe.Subscription, share bool, asked []condition.Argument) {
	c := &r.comparing
	c.changing.Lock()
	defer c.changing.Unlock()
	c.clients, c.share = subs, share
	c.asked = asked
	r.compare()
}

// compareFor takes the subscriptions of all rules.
func (r *Robots) compareFor(rules []*subscribe.Subscription) {
	c := &r.comparing
	c.changing.Lock()
	defer c.changing.Unlock()
	rules = slices.DeleteFunc(rules, func(s *subscribe.Subscription) bool { return !s.OnTicks() })
	if len(rules)+len(c.rules) > 0 {
		c.rules = rules
		r.compare()
	}
}

// FollowArguments has a standby's robots evaluate the arguments that other brokers need of the active.
func (r *Robots) FollowArguments(asked []condition.Argument) {
	c := &r.comparing
	c.changing.Lock()
	defer c.changing.Unlock()
	c.asked = asked
	c.share = len(asked) > 0
	r.shareValues()
}

// shareValues sets what the sessions report besides the needs of the clients' subscriptions, and
// reports whether that is anything.
func (r *Robots) shareValues() bool {
	c := &r.comparing
	c.keepAsked()
	share := c.share || len(c.rules)+len(c.kept) > 0
	own := argumentsOf(slices.Concat(c.rules, c.clients)) // rules first: clients must not displace theirs
	c.hub.SetArguments(own)
	all := slices.Concat(own, c.asked, c.kept)
	c.setPurposes(all)
	if share {
		r.config.Matcher.ShareValues(all)
	} else {
		r.config.Matcher.SharePoses(false)
	}
	return share
}

func (r *Robots) compare() {
	c := &r.comparing
	subs := slices.Concat(c.clients, c.rules)
	share := r.shareValues()
	r.Prime()
	c.mu.Lock()
	c.subs = subs
	c.mu.Unlock()
	r.arrangeWorlds()
	if len(subs) == 0 && !share {
		c.hub.Forget()
	}
}

// argumentsOf returns the different arguments of the subscriptions' fleet functions.
func argumentsOf(subs []*subscribe.Subscription) (all []condition.Argument) {
	for _, sub := range subs {
		for _, a := range sub.Arguments() {
			if !slices.Contains(all, a) {
				all = append(all, a)
			}
		}
	}
	return all
}

// arrangeWorlds runs a stage for each world in which a subscription selects a local robot.
func (r *Robots) arrangeWorlds() {
	c := &r.comparing
	c.mu.Lock()
	defer c.mu.Unlock()
	c.selected = map[string]int{}
	if len(c.subs) > 0 {
		for _, one := range r.now().byName {
			c.count(one, 1)
		}
	}
	c.want()
}

// count adds a robot to its world's selected ones, or with -1 removes it. It reports whether
// the world has gained its first or lost its last. It requires c.mu, as want does.
func (c *comparing) count(one *robot, by int) bool {
	if !slices.ContainsFunc(c.subs, func(s *subscribe.Subscription) bool { return s.WantsRobot(one.name) }) {
		return false
	}
	world := one.session.server.World
	c.selected[world] += by
	return c.selected[world] == max(by, 0)
}

func (c *comparing) want() {
	wanted := map[string]bool{}
	for world, n := range c.selected {
		if n > 0 {
			wanted[world] = true
		}
	}
	c.hub.Want(wanted)
}

// report passes a report of one of the session's robots to the hub.
func (s *session) report(r proximity.Report) {
	if s.client == nil {
		s.lastReport = r
	}
	if at := s.owner.comparing.hub.ReportAt(s.server.World, r); r.Kind == proximity.Moved {
		s.poseTime.Store(at)
	}
}

// room holds a replay back while clients, gateway programs or the world's ticks are behind.
func (s *session) room() <-chan struct{} {
	if relay, ok := s.server.Relay.(pacedRelay); ok {
		if wait := relay.Room(); wait != nil {
			return wait
		}
	}
	if wait := s.owner.comparing.hub.Room(s.server.World, s.poseTime.Load()); wait != nil || s.owner.config.Room == nil {
		return wait
	}
	return s.owner.config.Room()
}

// takePace takes the pace that a replay has announced.
func (s *session) takePace(waits, streaming bool) {
	if relay, ok := s.server.Relay.(pacedRelay); ok {
		relay.SetPace(waits, streaming)
	}
	s.testing.Lock()
	defer s.testing.Unlock()
	switch {
	case streaming:
		s.setPace(poses.Streaming)
	case waits:
		s.setPace(poses.Waiting)
	default:
		s.setPace(poses.Live)
	}
}

// resetPace is called as the session begins or ends. A replay may announce its pace before it
// begins, and its last ticks can still wait after it has ended.
func (s *session) resetPace(begun bool) {
	switch {
	case begun && s.client == nil: // see updatePublishedPace
	case begun && s.pace == poses.Disconnected:
		s.setPace(poses.Live)
	case !begun && s.pace == poses.Live:
		s.setPace(poses.Disconnected)
	case !begun && s.pace == poses.Streaming:
		s.setPace(poses.Waiting)
	}
}

// updatePublishedPace counts a published robot as live only while it publishes a position.
// Other publishers must not keep a replay's ticks from waiting.
func (r *robot) updatePublishedPace() {
	if r.session.client != nil {
		return
	}
	pace := poses.Disconnected
	for _, d := range r.published {
		if role(d) == player.InterfacePosition2D && !d.Annotation.Silent {
			pace = poses.Live
		}
	}
	r.session.setPace(pace)
}

func (s *session) setPace(pace poses.Pace) {
	if pace == s.pace || len(s.robots) == 0 {
		return
	}
	s.owner.comparing.hub.ChangePace(s.server.World, s.pace, pace)
	s.pace = pace
	s.waits.Store(pace == poses.Waiting || pace == poses.Streaming)
	for _, r := range s.robots {
		r.matching.Inputs().Unpaced = s.waits.Load()
	}
}

// deliver tests a frame for the world's local robots.
func (r *Robots) deliver(world string, f *proximity.Frame) {
	var number uint64
	if r.config.Recorder != nil {
		number = r.config.Recorder.Frame(f)
	}
	closed := time.Now()
	sources := presses.Sources(f)
	for _, one := range r.now().inWorld(world) {
		one.tick(f, sources, number, closed)
	}
}

func (r *robot) tick(f *proximity.Frame, spellSources []int, number uint64, closed time.Time) {
	s := r.session
	s.testing.Lock()
	defer s.testing.Unlock()
	if r.resumed != nil && f.Time <= *r.resumed && *r.resumed-f.Time < maxRepeat {
		return
	}
	r.resumed = nil
	r.takeSpells(f, spellSources)
	r.core.Tick(f, r.matching.Epoch())
	decoded := s.decoded
	s.decoded = closed
	s.stopwatch.start(r, &s.stopwatch.fairness.ticks, time.Now())
	r.matching.Tick(f)
	if r.trail != nil {
		r.trail.Ticked(r.matching.Version(), number, r.matching.Epoch())
		r.post()
	}
	s.stopwatch.stop()
	s.decoded = decoded
	if r.departed != nil && !r.matching.AwaitsTick() {
		close(r.departed)
		r.departed = nil
	}
}

// maxRepeat is how far, in µs, a stage may resume before a robot's last tick. An earlier tick
// means that time has run backwards.
const maxRepeat = 10e6

// depart waits until the open ticks of robots that have gone away are tested. The caller holds
// the testing lock, which is released meanwhile.
func (s *session) depart() {
	var waits []chan struct{}
	for _, r := range s.robots {
		if r.trail != nil { // a standby could not follow ticks after its own session has ended
			return
		}
		if r.matching.Depart(); r.matching.AwaitsTick() {
			r.departed = make(chan struct{})
			waits = append(waits, r.departed)
		}
	}
	if len(waits) == 0 {
		return
	}
	replayed := s.pace == poses.Waiting
	s.testing.Unlock()
	defer s.testing.Lock()
	limit := time.Tick(min(2*s.owner.config.Proximity.WithDefaults().Lateness, maxDeparture))
	for len(waits) > 0 {
		select {
		case <-waits[0]:
			waits = waits[1:]
		case <-limit:
			if !replayed || !s.owner.comparing.hub.HasBacklog(s.server.World) {
				return
			}
		case <-s.ending:
			return
		}
	}
}

// maxDeparture bounds how long open ticks delay a robot's away event and its reconnect.
const maxDeparture = 2 * time.Second

// resumeTicks notes the last tick that the active tested for a robot, and lowers its world's
// entry in after to it.
func (r *robot) resumeTicks(after map[string]*proximity.Frame) {
	last := r.shadow.LastFrame()
	if last == nil || last.Preview {
		return
	}
	r.resumed = new(last.Time)
	world := r.session.server.World
	if earliest, known := after[world]; !known || last.Time < earliest.Time {
		after[world] = last
	}
}

func (r *Robots) measureProximity(to *metric.Set) {
	add := func(name, help string, value func(poses.Stats) uint64) {
		to.Func("callboard_proximity_"+name, help, func() float64 { return float64(value(r.Poses().Stats())) })
	}
	add("ticks_total", "Proximity ticks closed, in all worlds.", func(s poses.Stats) uint64 { return s.Ticks })
	add("late_poses_total", "Poses that arrived after their tick had closed.", func(s poses.Stats) uint64 { return s.Late })
	add("reports_received_total", "Pose reports received from other brokers.", func(s poses.Stats) uint64 { return s.Received })
	add("robots_adrift", "Robots whose clocks are too far from their world's to compare them.", func(s poses.Stats) uint64 { return uint64(len(s.Adrift)) })
}

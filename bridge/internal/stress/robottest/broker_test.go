package robottest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/sender"
	"callboard/bridge/extensions/clip"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/input"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

const epoch = 1.7e9 // s, Unix, at which a schedule starts

// broker drives the production code as bridge/robots does, without its sockets and goroutines.
type broker struct {
	world        *world
	standby      bool
	link         *link // nil while it is disconnected
	asking       bool
	replies      []float64 // when the server sent those that have arrived
	ruleMatcher  *subscribe.Matcher
	book         *core.Rulebook
	rules        []config.Rule
	matcher      *subscribe.Matcher
	subscription *subscribe.Subscription // with the obstacle rule's condition
	onCrash      *subscribe.Subscription // with the crash rule's; it is not installed
	layout       layout.Layout
	robots       []*robot
}

// robot is what a broker has of a robot.
type robot struct {
	core    *core.Robot
	clients *subscribe.Session
	ownView bool // its clients do not share the core's, because it began on a standby
	base    player.Addr
	machine motion.Machine
	devices []*player.Device

	cutter        *clip.Cutter
	rises, events int         // of the obstacle rule, and in its clips
	state         judge.State // of the obstacle rule
	crashState    judge.State
	poses         int // with different stamps, on this connection
	poseStamp     float64
	notified      bool    // the subscriber's state
	scannedAt     float64 // when the front scanner took the latest scan that has arrived, in the robots' time
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newBroker(w *world, standby bool) *broker {
	b := &broker{world: w, standby: standby, book: new(core.Rulebook)}
	b.matcher = must(subscribe.New(subscribe.Config{}))
	b.ruleMatcher = must(subscribe.New(subscribe.Config{}))
	b.layout = layout.New(w.server.configured())
	for i, configured := range b.layout.Robots {
		b.robots = append(b.robots, b.newRobot(i, configured.Name))
	}
	b.onCrash = b.compile(w.rules[crashRule])
	b.setRules(w.rules)
	if !standby {
		b.inherit()
	}
	return b
}

func (b *broker) newRobot(index int, name string) *robot {
	r := &robot{ownView: b.standby}
	clock := func() float64 { return epoch + b.world.now }
	r.clients = b.matcher.NewSession(subscribe.SessionConfig{
		Robot: name, Bare: true, Initial: true, Live: true, Clock: clock, Arrival: clock,
		Sight: func(view.Sight) {},
		Emit:  func(m *subscribe.Matched) { r.notified = *m.Matches[0].Subscriptions[0].State },
	})
	config := core.Config{Name: name, Clock: clock, Standby: b.standby, Output: func(ready *core.Ready) { b.apply(index, r, ready) }}
	if !r.ownView {
		config.Clients = r.clients
	}
	r.core = core.NewLive(config)
	r.cutter = clip.New(clip.Config{Robot: name, Pool: &clip.Pool{Bytes: 1 << 24}, Cut: func(c *clip.Clip) { r.events += len(c.Events) }})
	r.core.Follow(subscribe.SessionConfig{
		Robot: name, Bare: true, OnlyTicks: true, Report: func(proximity.Report) {}, Observe: r.cutter.Observe, Retested: r.cutter.Observe,
	}, b.ruleMatcher.NewSession)
	return r
}

func (b *broker) apply(index int, r *robot, ready *core.Ready) {
	for _, e := range ready.Events {
		b.world.log("r%d: event %d of %s: %+v", index, e.Kind, b.rules[e.Rule].Name, e.State)
		switch {
		case e.Kind == core.Latched:
			r.machine.Hold(holds.Hold{Rule: b.rules[e.Rule].Name})
		case e.Kind == core.Changed && e.Rule == obstacleRule:
			r.state = e.State
		case e.Kind == core.Changed && e.Rule == crashRule:
			r.crashState = e.State
		case e.Kind == core.Rose && e.Rule == obstacleRule:
			r.rises++
			r.cutter.Rose(e.Rule)
		}
	}
	if !ready.LimitsChanged {
		return
	}
	var limits []motion.Limit
	for _, limit := range ready.Limits {
		limits = append(limits, motion.Limit(limit))
	}
	r.machine.Restrict(limits)
}

func (b *broker) setRules(rules []config.Rule) {
	var judged []judge.Rule
	for i := range rules {
		judged = append(judged, rules[i].Judged())
	}
	b.book = must(b.book.Revise(b.ruleMatcher, judged))
	b.rules = rules
	b.subscribe(rules[obstacleRule])
	for i, r := range b.robots {
		r.cutter.SetRules(clip.Rules(rules, func(int) bool { return false }, b.world.server.bodies[i].name))
		r.core.SetRules(b.book, func() {})
		r.state = r.core.Statuses()[obstacleRule].State
	}
}

// subscribe gives the subscriber a rule's condition, unless it has that.
func (b *broker) subscribe(rule config.Rule) {
	if old := b.subscription; old != nil && old.Spec.Condition == rule.When && old.Spec.For == rule.For {
		return
	}
	b.subscription = b.compile(rule)
	b.matcher.Install(1, []*subscribe.Subscription{b.subscription})
}

func (b *broker) compile(rule config.Rule) *subscribe.Subscription {
	sub, problem := b.matcher.Compile(protocol.Subscription{ID: rule.Name, Condition: rule.When, For: rule.For, Trigger: protocol.TriggerChange})
	if problem != nil {
		panic(problem)
	}
	return sub
}

// inherit takes the stored holds and owed stops.
func (b *broker) inherit() {
	for i, r := range b.robots {
		if b.world.store[i].owed {
			r.machine.Inherit()
		}
		r.machine.SetHolds(b.world.store[i].holds.With(r.machine.HoldState().Holds...))
	}
}

func (b *broker) takeOver() {
	b.standby = false
	b.inherit()
	for _, r := range b.robots {
		r.core.TakeOver()
	}
}

func (b *broker) connect() {
	w := b.world
	b.link = &link{schedule: w.schedule, random: rand.New(rand.NewPCG(w.seed, 3))}
	b.link.usualLag = min(b.link.backlog(w.now), input.MinTimeout)
	b.asking = false
	w.server.links = append(w.server.links, b.link)
	kind := input.RealServer
	if w.simulated {
		kind = input.SimulatedServer
	}
	for i, r := range b.robots {
		r.devices = slices.DeleteFunc(w.server.list(w.now), func(d *player.Device) bool { return b.robotOf(d) != r })
		r.base = player.Base(r.devices).Addr
		r.poses = 0
		r.poseStamp = 0
		r.cutter.Up(r.devices)
		r.core.Up(slices.Clone(r.devices), kind)
		r.core.MeasureLink(b.link.backlog(w.now))
		if r.ownView {
			r.clients.Inputs().Server = kind
			r.clients.Up(slices.Clone(r.devices))
		}
		r.machine.Connected([]player.Addr{r.base})
		b.link.put(message{robot: i, reading: w.server.buttonReading(w.server.bodies[i])}, w.now) // the topic is latched
		for _, record := range r.records() {
			record.HasOtherClocks = w.clocks.isRelayed
		}
	}
	b.askClock()
}

func (b *broker) robotOf(d *player.Device) *robot {
	index, _ := b.layout.Owner(d.Addr)
	return b.robots[index]
}

func (b *broker) disconnect() {
	server := b.world.server
	server.links = slices.DeleteFunc(server.links, func(l *link) bool { return l == b.link })
	b.link = nil
	for _, r := range b.robots {
		r.machine.Disconnected()
		r.core.Down()
		r.cutter.Down()
		if r.ownView {
			r.clients.Down()
		}
	}
}

// advance does what the connection's goroutine and the timers do in one step.
func (b *broker) advance(tick int) {
	w := b.world
	now := epoch + w.now
	busy := w.has(slowClients, -1, w.now)
	if b.link != nil && !busy {
		b.read()
	}
	for _, r := range b.robots {
		if tick%2 == 0 && now > r.core.Deadline() {
			r.core.Expire(now)
		}
		if tick%10 != 5 || busy {
			continue
		}
		r.core.Advance(now)
		if r.ownView {
			r.clients.Review(now)
		}
		wantsClock := r.core.WantsRoundTrip() || r.ownView && r.clients.Inputs().WantsRoundTrip()
		if wantsClock && b.link != nil && !b.asking {
			b.askClock()
		}
	}
}

func (b *broker) askClock() {
	w := b.world
	b.asking = true
	b.link.put(message{askedAt: epoch + w.now, clock: w.server.replyStamp()}, w.now)
}

func (r *robot) records() []*input.Record {
	all := []*input.Record{r.clients.Inputs()}
	if rules := r.core.OwnView(); rules != nil {
		all = append(all, rules.Inputs())
	}
	return all
}

func (b *broker) read() {
	w := b.world
	for m, ok := b.link.take(w.now); ok; m, ok = b.link.take(w.now) {
		if m.askedAt != 0 {
			b.takeClock(m)
		} else {
			b.takeReading(m)
		}
	}
	for _, r := range b.robots {
		r.core.Flush()
		if r.ownView && r.clients.Holding() {
			r.clients.Flush()
		}
	}
}

func (b *broker) takeClock(m message) {
	b.asking = false
	b.replies = append(b.replies, m.askedAt-epoch)
	for _, r := range b.robots {
		r.core.RoundTrip(m.askedAt, m.clock)
		if r.ownView {
			r.clients.Inputs().Advance(epoch + b.world.now)
			r.clients.Inputs().RoundTrip(m.askedAt, m.clock)
		}
	}
}

func (b *broker) takeReading(m message) {
	device := m.reading.Device
	r := b.robotOf(device)
	if !slices.Contains(r.devices, device) { // it has opened late
		r.devices = append(r.devices, device)
		r.core.Known(device)
	}
	must(0, r.cutter.Arrive(m.reading, 0))
	r.core.Arrive(m.reading)
	if r.ownView {
		r.clients.Arrive(m.reading)
	}
	switch body := b.world.server.bodies[m.robot]; device {
	case body.front:
		r.scannedAt = m.scannedAt
	case body.base:
		if m.reading.Time != r.poseStamp {
			r.poses++
		}
		r.poseStamp = m.reading.Time
	}
	if !b.standby {
		b.world.delivered(m)
	}
}

func (w *world) clock() time.Time { return time.Unix(epoch, 0).Add(time.Duration(w.now * 1e9)) }

func (b *broker) command(robot int, velocity float64) {
	if b.robots[robot].devices == nil { // it has never been up
		return
	}
	now := b.world.clock()
	b.robots[robot].machine.Submit(now, &motion.Command{
		From: sender.Sender{ID: "controller"}, Kind: motion.Velocity, Device: b.robots[robot].base,
		Expires: now.Add(100 * time.Millisecond), Twist: motion.Twist{Linear: [3]float64{velocity}},
	})
}

// pilot performs the actions of a robot's motion owner.
func (b *broker) pilot(robot int) {
	w := b.world
	m := &b.robots[robot].machine
	now := w.clock()
	for {
		a := m.Next(now)
		for a.Op == motion.Fence {
			a = m.Fenced(now, nil)
		}
		switch a.Op {
		case motion.Wait:
			return
		case motion.Reply:
		case motion.Send:
			w.write(robot, a.Command.Device, a.Command.Twist.Linear[0])
			m.Sent(now, a.Command, nil)
		case motion.Reduce:
			w.write(robot, a.Device, a.Twist.Linear[0])
			m.Reduced(a, nil)
		case motion.Halt:
			w.write(robot, a.Device, 0)
			m.Halted(now, a, nil)
		case motion.Confirm:
			m.Confirmed(now, nil)
		case motion.Keep:
			w.store[robot].holds = a.Holds
			m.Kept(now, nil)
		case motion.Record:
			w.store[robot].owed = a.Owed
			m.Recorded(now, a.Owed, nil)
		default:
			panic(fmt.Sprint("unexpected action ", a.Op))
		}
	}
}

package motion

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/sender"
	"callboard/player"
)

const (
	tick   = 5 * time.Millisecond
	target = 100 * time.Millisecond // for a stop to arrive
)

var (
	wheels   = player.Addr{Interf: player.InterfacePosition2D}
	errFault = errors.New("injected fault")
)

// order is the world's own account of a command, in true time.
type order struct {
	from           sender.Sender
	number         int
	kind           Kind
	twist          Twist
	planned, all   bool // it is a goal for the planner; it is a stop for the whole robot
	expires, until time.Duration
	link           *link // on which it was written
	replies, sent  int   // sent: its place among the messages written
	abandoned      bool  // its tied sender asked for a stop, which failed
	// granted: it was answered ok, and no replacement has begun to be recorded.
	granted bool
	barred  bool // a hold forbids it for good
	resumed bool
}

func (o *order) bounded() bool { return o.kind != Stop && (o.from.Tied || o.until > 0 || o.planned) }

// link is a connection to the robot, with the messages in flight.
type link struct {
	flight []func(lost error)
	closed bool
}

type event struct {
	at time.Duration
	do func()
}

// broker runs a Machine on its own clock.
type broker struct {
	Machine
	holdAccount
	latest                        *order // the last motion or stop that it sent, or accepted as paused
	epoch                         time.Time
	link                          *link
	events                        []event
	orders                        []*order
	guiding                       *guiding
	stalled                       time.Duration // until
	sleep                         Action        // the last Wait
	woken, fencing, leaving, dead bool
	told                          []Limit // the limits that it has been given
	wasLimited                    bool
}

// world is one robot, its senders, its brokers and their store.
type world struct {
	*rand.Rand
	mutant
	limiting
	now     time.Duration
	brokers []*broker // deposed ones keep running
	active  *broker
	senders [3]sender.Sender
	left    map[string]time.Duration
	serial  int
	owed    bool // in the store

	hasHolds   bool
	storedHold holds.List

	storeDown, linkStalled, troubled time.Duration // until

	written, running *order        // the last motion sent, and the last one received
	since            time.Duration // when running was received
	plan             *order        // the planner's goal, which overrides any velocity
	hasPlanner       bool
	disabledBy       *broker // nil: the planner is enabled, or could not be parked
	received         map[string]int
	stops            map[Reason]int
	reductions       int
	broken           map[string]string // the first violation of each rule
}

func (w *world) require(ok bool, rule, text string) {
	if !ok && w.broken[rule] == "" {
		w.broken[rule] = fmt.Sprintf("at %v: %s", w.now, text)
	}
}

func (w *world) upTo(d time.Duration) time.Duration {
	return tick * time.Duration(1+w.IntN(int(d/tick)))
}
func (w *world) clock(b *broker) time.Time { return b.epoch.Add(w.now) }
func (w *world) after(b *broker, d time.Duration, do func()) {
	b.events = append(b.events, event{w.now + d, do})
}

// trouble returns the end of a new period in which the robot cannot be commanded.
func (w *world) trouble() time.Duration {
	end := w.now + w.upTo(time.Second)
	w.troubled = max(w.troubled, end)
	return end
}

func simulate(seed uint64, m mutant) *world {
	w := &world{
		Rand: rand.New(rand.NewPCG(seed, 0)), mutant: m, written: &order{kind: Stop}, running: &order{kind: Stop},
		left: map[string]time.Duration{}, received: map[string]int{}, stops: map[Reason]int{}, broken: map[string]string{},
	}
	for i := range w.senders {
		w.replaceSender(i)
	}
	w.hasPlanner, w.hasRules = seed%2 == 1, seed%4 >= 2
	w.hasHolds = seed%8 >= 4
	w.pauses = seed%16 >= 8
	w.takeOver()
	for pace := 2 + w.IntN(100); w.now < 20*time.Second; w.step() {
		for w.IntN(pace) == 0 {
			w.command()
		}
		w.fault()
		w.changeLimits()
		w.changeHold()
	}
	w.restrict(nil)
	for i := range w.senders {
		w.replaceSender(i)
	}
	for w.now < 30*time.Second {
		if w.active.isHeld {
			w.release(w.active)
		}
		w.step()
	}
	w.require(!w.running.bounded(), "3", "the robot never stopped")
	lostMotion := w.written.kind != Stop && !w.written.bounded() && w.written.link.closed // by rule 6, it may still run
	w.require(w.disabledBy != w.active || w.running.kind != Stop || lostMotion, "10", "the planner stays disabled")
	w.require(!w.owed, "record", "it was never cleared")
	for _, o := range w.active.orders {
		w.require(o.replies == 1, "replies", "a command did not get exactly one")
	}
	return w
}

func (w *world) replaceSender(i int) {
	id := w.senders[i].ID
	w.left[id] = w.now
	for _, b := range w.brokers {
		w.after(b, 0, func() {
			if b.isHeld && b.takerID == id {
				w.noteHold(b, "")
			}
			b.Release(id, Disconnect)
		})
	}
	w.serial++
	w.senders[i] = sender.Sender{ID: fmt.Sprint(w.serial), Tied: w.IntN(2) == 0}
}

func (w *world) command() {
	b := w.active
	if w.IntN(10) == 0 {
		b = w.brokers[w.IntN(len(w.brokers))]
	}
	w.serial++
	o := &order{from: w.senders[w.IntN(len(w.senders))], number: w.serial, expires: w.now + w.upTo(time.Second)}
	o.kind = []Kind{Other, Stop, Velocity, Velocity, Velocity, Goal}[w.IntN(6)]
	c := &Command{From: o.from, Kind: o.kind, Device: wheels, Expires: b.epoch.Add(o.expires), Awaited: o.kind == Other, Streamed: o.from.Tied, Payload: o}
	if o.kind == Velocity {
		o.twist = w.twist()
		c.Twist = o.twist
	}
	if o.planned = w.hasPlanner && o.kind == Goal && w.IntN(3) > 0; o.planned {
		c.Device = planner
	}
	if o.all = o.kind == Stop && w.IntN(2) == 0; o.all {
		c.Scope = Robot
	}
	if o.kind == Velocity && w.IntN(2) == 0 {
		o.until = w.now + w.upTo(time.Second)
		c.Until = b.epoch.Add(o.until)
	}
	b.orders = append(b.orders, o)
	w.after(b, 0, func() {
		if o.kind == Velocity && o.until == 0 && b.CommandTimeout > 0 {
			o.until = w.now + b.CommandTimeout
		}
		b.noteSubmit(o)
		b.Submit(w.clock(b), c)
	})
}

func (w *world) fault() {
	switch b := w.active; w.IntN(2000) {
	case 0:
		b.dead = true
		w.takeOver()
	case 1:
		b.stalled = w.trouble()
		w.takeOver()
	case 2:
		b.stalled = w.trouble()
	case 3:
		w.storeDown = w.now + w.upTo(time.Second) // no excuse for a late stop
	case 4:
		w.linkStalled = w.trouble()
	case 5, 6:
		if !b.link.closed {
			w.after(b, 0, b.Disconnected)
			w.cut(b.link)
			w.restartPlayer()
			w.connect(b)
		}
	case 7:
		b.leaving = true
		w.after(b, 0, func() {
			if b.takerID != "" {
				w.noteHold(b, "")
			}
			b.End()
		})
	case 8, 9, 10, 11, 12, 13, 14, 15, 16, 17:
		w.replaceSender(w.IntN(len(w.senders)))
	}
}

// cut delivers some of the messages in flight and loses the rest.
func (w *world) cut(l *link) {
	var lost error
	for _, deliver := range l.flight {
		if w.IntN(2) == 0 {
			lost = errFault
		}
		deliver(lost)
	}
	l.flight, l.closed = nil, true
}

func (w *world) connect(b *broker) {
	w.after(b, w.trouble()-w.now, func() {
		b.link = &link{}
		b.Guides(wheels, nil)
		if b.Connected([]player.Addr{wheels}); w.hasPlanner {
			b.Connected([]player.Addr{wheels, planner})
		}
	})
}

// takeOver starts a broker whose clock is wrong by up to a day. The old one is not notified.
func (w *world) takeOver() {
	if w.active != nil {
		w.cut(w.active.link)
	}
	b := &broker{epoch: time.Unix(1e9, 0).Add(w.upTo(24 * time.Hour)), link: &link{closed: true}}
	if w.IntN(4) == 0 {
		b.CommandTimeout = w.upTo(time.Second)
	}
	if w.owed {
		b.Inherit()
	}
	if w.storedHold != nil {
		w.noteHold(b, "")
		b.SetHolds(w.storedHold)
	}
	w.active, w.brokers = b, append(w.brokers, b)
	w.tellLimits(b)
	w.connect(b)
}

// over reports whether a bounded motion should have ended by a time.
func (w *world) over(o *order, by time.Duration) bool {
	left, gone := w.left[o.from.ID]
	return o.bounded() && (o.until > 0 && o.until <= by || o.from.Tied && gone && left <= by || o.link.closed)
}

func (w *world) step() {
	for _, b := range w.brokers {
		if !b.dead && w.now >= b.stalled {
			w.run(b)
		}
	}
	if l := w.active.link; w.now >= w.linkStalled && len(l.flight) > 0 {
		for _, deliver := range l.flight {
			deliver(nil)
		}
		l.flight = nil
	}
	if w.plan != nil {
		w.running = w.plan
	}
	w.require(w.owed || !w.running.bounded(), "3", "a bounded motion runs without a record")
	// A motion that was queued when its sender left is late only if it stays running.
	late := w.over(w.running, w.now-target) && w.now > max(w.troubled, w.since)+target
	w.require(!late, "3", "the stop is late")
	w.checkSpeed()
	w.checkHold()
	w.now += tick
}

// run calls the machine only after an event or at the time that it asked for.
func (w *world) run(b *broker) {
	events := b.events
	b.events = nil
	events = slices.DeleteFunc(events, func(e event) bool {
		if e.at <= w.now {
			e.do()
			b.woken = true
		}
		return e.at <= w.now
	})
	b.events = append(events, b.events...)
	now := w.clock(b)
	b.woken = b.woken || !b.sleep.At.IsZero() && !now.Before(b.sleep.At)
	for b.woken && !b.dead {
		if w.corrupt != nil {
			w.corrupt(&b.Machine)
		}
		if !b.fencing {
			w.perform(b, b.Next(now))
			if b.fencing && w.IntN(2) == 0 {
				return // the check takes a tick, or a whole stall
			}
			continue
		}
		err := w.authority(b)
		if b.fencing = false; w.unfenced {
			err = nil
		}
		w.perform(b, b.Fenced(now, err))
	}
}

func (w *world) authority(b *broker) error {
	switch {
	case b != w.active:
		return errFault
	case w.now < w.storeDown:
		return ErrInDoubt
	}
	return nil
}

func (w *world) perform(b *broker, a Action) {
	switch a.Op {
	case Wait:
		b.sleep, b.woken = a, false
	case Fence:
		b.fencing = true
	case Exit:
		if b.dead = true; b == w.active {
			w.takeOver()
		}
	case Reply:
		o := a.Command.Payload.(*order)
		if a.Command.PausedBy() != nil && !a.Command.Started() {
			b.latest = o
		}
		w.reply(o, a.Err)
		o.granted = o.granted && a.Command.PausedBy() == nil // a paused goal is meant to be stopped
	case Send:
		o := a.Command.Payload.(*order)
		if a.Command.Resumed() {
			o = w.resume(b, a.Command)
		}
		if o.kind != Other {
			b.latest = o
		}
		w.require(!o.barred || o.kind == Stop || o.kind == Other, "15", "a motion passed a hold")
		w.require(w.now < o.expires, "2", "an expired command was sent")
		w.checkSend(b, a, o)
		if o.planned {
			w.sendGoal(b, a.Command, o)
			return
		}
		w.require(o.kind == Other || o.kind == Stop || b.guiding == nil || !b.guiding.active, "10", "a motion started during an operation on the planner")
		w.write(b, o)
		if a.Command.Awaited {
			w.after(b, w.upTo(time.Second/2), func() { b.Sent(w.clock(b), a.Command, nil) })
		} else {
			b.Sent(w.clock(b), a.Command, nil)
		}
	case Recall:
		w.recall(b, a)
	case Park:
		w.park(b)
	case Reduce:
		w.reduce(b, a)
	case Halt:
		if w.stops[a.Reason]++; a.Reason == Limited || a.Reason == Unknown || a.Reason == Held {
			w.haltForLimit(b, a)
			return
		}
		w.require(w.mayStop(b), "4", "a stop for "+string(a.Reason)+" ended another motion")
		w.write(b, &order{kind: Stop})
		b.Halted(w.clock(b), a, nil)
	case Confirm:
		b.link.flight = append(b.link.flight, func(lost error) {
			w.after(b, w.upTo(target), func() { b.Confirmed(w.clock(b), lost) })
		})
	case Keep:
		w.keep(b, a.Holds)
	case Record:
		w.record(b, a.Owed)
	}
}

func (w *world) reply(o *order, err error) {
	o.replies++
	o.granted = err == nil
	w.require(!isLimit(err) || o.kind == Goal || o.barred, "11", "a limit refused a velocity or a stop")
	w.require(!o.granted || o.kind != Stop || w.plan == nil || w.plan.sent > o.sent, "9", "a stop was answered ok while the planner drives")
	if err != nil && o.kind == Stop && o.from.Tied && o.from == w.written.from {
		w.written.abandoned = true
	}
}

// record writes to the store. A write that reports failure may have happened.
func (w *world) record(b *broker, owed bool) {
	w.written.granted = w.written.granted && !owed
	w.after(b, w.upTo(target), func() {
		err := w.authority(b)
		if b == w.active && (err == nil || w.IntN(2) == 0) {
			w.owed = owed
		}
		b.Recorded(w.clock(b), owed, err)
	})
}

// mayStop reports whether an automatic stop may end the last motion that was sent.
func (w *world) mayStop(b *broker) bool {
	switch o := w.written; {
	case o.kind == Stop, slices.ContainsFunc(b.orders, func(o *order) bool { return o.kind == Goal && o.replies == 0 && o.link == nil }):
		return true
	case o.bounded():
		return w.over(o, w.now) || b.leaving || o.abandoned || slices.ContainsFunc(b.replies, func(a Action) bool {
			return a.Err != nil && a.Command.Kind == Stop && o.from.Tied && a.Command.From == o.from // in doubt, the stop precedes this reply
		})
	default: // nobody can know whether the robot runs o or a bounded motion
		return o.link.closed && !o.granted
	}
}

func (w *world) write(b *broker, o *order) {
	w.require(b == w.active, "7", "a deposed broker sent a message")
	w.require(w.now >= w.storeDown || o.kind == Stop, "7", "a broker in doubt sent more than a stop")
	w.serial++
	o.sent = w.serial
	if o.link = b.link; o.kind != Other && !o.planned {
		w.written = o
	}
	b.link.flight = append(b.link.flight, func(lost error) {
		if lost != nil {
			return
		}
		if o.resumed {
			o.number = w.received[o.from.ID]
		}
		w.require(o.number >= w.received[o.from.ID], "1", "a sender's commands were reordered")
		w.require(o.kind != Goal || w.running.kind != Velocity, "5", "a goal followed a velocity")
		w.require(w.plan == nil || o.planned || o.kind == Other || o.kind == Stop, "9", "a motion fights the planner")
		if o.planned {
			w.plan, w.disabledBy = o, nil
		}
		if w.received[o.from.ID] = o.number; o.kind != Other {
			w.running, w.since, w.velocity = o, w.now, o.twist
		}
	})
}

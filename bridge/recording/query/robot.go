package query

import (
	"cmp"
	"math"
	"slices"

	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Sink takes what is found for a robot, in order. What it is handed is valid
// during the call. A nil function is not called.
type Sink struct {
	// Notify takes a notification; source and sequence numbers are left to the
	// caller, who orders those of several robots.
	Notify func(*protocol.Notify)
	// WantsReading returns false to omit the reading of the notifications with a timestamp in s,
	// which saves encoding it. nil: Config.Bare alone decides.
	WantsReading func(time float64) bool
	// Span takes a stretch of time in which a condition (its index) held, once
	// that has ended: from the reading that made it true to the one that made it
	// false, or to the robot's last. With several devices of a kind, the stretches
	// are the union of the devices', and come once each device has reported their time.
	// Those from the backlog of a stalled device can come after later ones.
	Span func(condition int, from, to float64)
	// Episode takes the same stretch, with the ranges of the values that were selected in it.
	Episode func(Episode)
	// Observe takes each reading after it was tested; holds reports whether a
	// condition (its index) holds now.
	Observe func(a *view.Arrival, holds func(condition int) bool)
	// Histories is called before the first reading. During Observe, the function
	// that it receives returns the history of a selected expression.
	Histories func(of func(text string) condition.History)
	// Failed is told once of a condition that failed while it ran.
	Failed func(subscribe.Failure)
	// Rule takes each new state of one of Config.Rules, by index, and the reading time in s at
	// which it began. Before the first, the rule is blind.
	Rule func(rule int, s judge.State, at float64)
	// Decided takes those changes too, with the limits, latches and rises that follow from them.
	Decided func(*core.Ready)
	// End takes the robot's last time in s, after everything else, if it had a message.
	End func(at float64)
}

// Robot is the state of one robot of a run.
type Robot struct {
	query     *Query
	run       *Run
	sink      Sink
	name      string
	wanted    bool
	session   *subscribe.Session
	core      *core.Robot
	judged    *judge.Robot
	up        bool
	devices   []*player.Device                  // of the session
	annotated map[player.Addr][2]*player.Device // the latest as recorded, and with Config.Annotate applied
	notify    protocol.Notify
	matched   []protocol.Matched

	stamp       float64 // s, of the latest message
	ticks       clock
	arrival     float64 // s; see SetArrival
	uncorrected bool    // its pose is plain odometry
	beginsTrial bool    // its next session continues no earlier one

	searched timeRange
	hasRange bool // searched is that of its world
	cutoff   cutoff
	moment   *moment

	explainers []*subscribe.Explainer // by Query.all; compiled on demand

	velocities velocityEvidence
	misledUses []int // of Query.velocityUses

	pacer      player.Addr // see advance
	pace       view.Stamps // of pacer
	resets     int         // of the clock
	firstReset view.Reset
	skew       string          // a warning about its devices' clocks
	mirror     string          // a warning about a laser or sonar beside its rangers
	outside    bool            // the latest message was not in the searched range
	missed     condition.Cause // since that message, if it was
	states     map[string]bool // that were last notified, by id
	held       []span          // by condition
	heldValues []heldValues    // by condition
	tally      Tally
	notified   []notified // by condition

	lags        lags
	unions      []union // by condition
	mergesSpans bool    // it has several devices of a kind, so spans wait in unions until they have settled
	epoch       int     // counts resets and connections; spans of different epochs are never merged

	hasMissedBacklog bool // see union.hasAssumed
}

// Up begins a session with these devices. continued: it is the one that is up
// already, at the beginning of the next file of a recording. The session of a
// robot that is up goes on, too, when another recorder reports other devices
// of it.
func (r *Robot) Up(world string, devices []*player.Device, continued bool) {
	r.judged.SetWorld(world)
	r.setRange(world)
	if !r.wanted && r.run.offline == nil {
		return
	}
	if r.session == nil {
		r.session = r.core.Follow(r.config(world), r.open)
	}
	continuesSession := !r.beginsTrial && (continued || !r.covers(devices))
	if r.up && len(r.cutoff.deferred) == 0 && continuesSession {
		for _, d := range devices {
			r.Known(d)
		}
		return
	}
	if r.cutoff.isPassed {
		kept := slices.Clone(devices)
		r.cutoff.deferred = append(r.cutoff.deferred, func() { r.Up(world, kept, continued) })
		return
	}
	r.Flush()
	r.noteUnfilledVelocities()
	r.velocities = nil
	r.up = true
	r.beginsTrial = false
	r.devices = slices.Clone(devices)
	clear(r.annotated)
	annotated := make([]*player.Device, len(devices))
	for i, d := range devices {
		annotated[i] = r.annotate(d)
	}
	r.core.Up(annotated, input.AnyServer)
	r.cut()
}

func (r *Robot) open(c subscribe.SessionConfig) *subscribe.Session { return r.run.newSession(r, c) }

// annotate applies Config.Annotate, once for each version of a device.
func (r *Robot) annotate(d *player.Device) *player.Device {
	if r.query.config.Annotate == nil {
		return d
	}
	pair := r.annotated[d.Addr]
	if pair[0] != d {
		named := *d
		named.Robot = r.name // it may have been renamed
		pair = [2]*player.Device{d, named.Configured(r.devices, r.query.config.Annotate)}
		r.annotated[d.Addr] = pair
	}
	return pair[1]
}

// covers reports whether all of the session's devices are among some.
func (r *Robot) covers(devices []*player.Device) bool {
	for _, d := range r.devices {
		if !has(devices, d) {
			return false
		}
	}
	return true
}

func has(devices []*player.Device, d *player.Device) bool {
	return slices.ContainsFunc(devices, func(o *player.Device) bool { return o.Interf == d.Interf && o.Index == d.Index })
}

func (r *Robot) config(world string) subscribe.SessionConfig {
	c := subscribe.SessionConfig{Robot: r.name, World: world, Emit: r.emit, Failed: r.sink.Failed, Reset: r.reset, Bare: r.query.config.Bare || r.sink.Notify == nil}
	c.WantsReading = r.sink.WantsReading
	if r.sink.Episode != nil {
		c.Held = r.noteHeld
	}
	if r.sink.Histories != nil {
		r.sink.Histories(func(text string) condition.History { return r.session.History(asked, text) })
	}
	if r.sink.Failed != nil {
		c.Failed = func(f subscribe.Failure) {
			if !r.isOverrun(f.Time) { // one before the range is not reported again
				r.sink.Failed(f)
			}
		}
	}
	if r.query.config.Explains {
		c.Retested = func(a *view.Arrival) { r.moment.observe(r, a) }
	}
	isBounded := !math.IsInf(r.searched.from, -1) || !math.IsInf(r.searched.to, 1)
	readsVelocity := len(r.query.velocityUses) > 0
	if r.sink.Observe != nil || r.run.offline != nil || readsVelocity || r.query.config.Spans || isBounded {
		holds := func(condition int) bool { return r.held[condition].open }
		c.Observe = func(a *view.Arrival) {
			if r.query.config.Spans {
				r.followLaggingDevices(a)
			}
			if r.mergesSpans {
				r.reportSettledEpisodes()
			}
			r.moment.observe(r, a)
			if readsVelocity && a.Kind == view.KindPosition {
				r.velocities.take(a)
			}
			isHidden := r.hides(a.Time)
			if a.Kind == view.KindNearest {
				r.ticks.set(a.Time)
			} else if isHidden {
				r.cutoff.hidden++
			}
			if r.sink.Observe != nil && !isHidden {
				r.sink.Observe(a, holds)
			}
		}
	}
	return c
}

// Known takes what was learned of a device since.
func (r *Robot) Known(d *player.Device) {
	if !r.up || len(r.cutoff.deferred) > 0 {
		return
	}
	i := slices.IndexFunc(r.devices, func(o *player.Device) bool { return o.Interf == d.Interf && o.Index == d.Index })
	isNews := i < 0 || r.devices[i].Geometry != d.Geometry
	if i < 0 {
		r.devices = append(r.devices, d)
	} else {
		r.devices[i] = d
	}
	r.core.Known(r.annotate(d))
	if isNews {
		r.annotateRangersAgain()
	}
}

// annotateRangersAgain follows a change of the devices, which decide whether the settings of
// laser and sonar apply to a ranger.
func (r *Robot) annotateRangersAgain() {
	for _, d := range r.devices {
		before := r.annotated[d.Addr]
		if d.Interf != player.InterfaceRanger || before[0] == nil {
			continue
		}
		delete(r.annotated, d.Addr)
		if now := r.annotate(before[0]); now.Annotation != before[1].Annotation {
			r.core.Known(now)
		}
	}
}

// Arrive takes a message of the robot's data.
func (r *Robot) Arrive(m player.Reading) {
	r.resume(m.Time)
	if r.admits(m.Device, m.Time) {
		r.stamp = m.Time
		m.Device = r.annotate(m.Device)
		r.core.Arrive(m)
		r.run.advance(r)
	}
	r.advance(m.Device, m.Time)
}

// Pass takes a message of which only the time is needed, see Query.Choose.
func (r *Robot) Pass(d *player.Device, subtype uint8, time float64) {
	r.resume(time)
	if r.admits(d, time) {
		r.stamp = time
		r.session.Pass(r.annotate(d), subtype, time)
		r.run.advance(r)
	}
	r.advance(d, time)
}

// advance gives the judge the robot's time after a message. Without a session, that is the
// time of one device, since the others may have other clocks.
func (r *Robot) advance(d *player.Device, time float64) {
	if r.up {
		core.CatchUp(r.core)
	} else if r.session == nil && r.searched.contains(time) {
		if r.pacer = cmp.Or(r.pacer, d.Addr); r.pacer == d.Addr {
			steady, _ := r.pace.Take(time)
			r.judged.Advance(steady)
		}
	}
}

// Miss notes that messages which may have been the robot's are missing at this point.
// The cause is condition.Lost or condition.Unreadable. That lowers the coverage of rules.
func (r *Robot) Miss(cause condition.Cause) {
	if r.outside {
		r.missed = cause
	} else {
		r.judged.Miss(cause)
	}
}

// resume counts the messages missing before one with this time, unless they are out of range.
func (r *Robot) resume(time float64) {
	if r.query.absolute.contains(time) { // unlike relative bounds, these can cut worlds unequally
		r.judged.NoteArrival(r.arrival)
	}
	if r.outside = !r.searched.contains(time); !r.outside && r.missed != "" {
		r.judged.Miss(r.missed)
	}
	r.missed = ""
}

// Flush tests a scan that is held for completion.
func (r *Robot) Flush() { r.core.Flush() }

// Down ends the session: the robot has gone away.
func (r *Robot) Down() {
	if r.query.config.Explains && r.up && !r.cutoff.isPassed && r.searched.endsAt(r.stamp) { // it was there for its last reading
		r.leaveRange(r.stamp)
	}
	if r.cutoff.isPassed {
		r.cutoff.deferred = append(r.cutoff.deferred, r.Down)
		return
	}
	if r.up {
		r.Flush()
		r.noteWarnings()
		r.up = false
		r.core.Down()
	}
}

// End ends the run: what was held for completion is given. The robot does not
// go away by it.
func (r *Robot) End() {
	r.run.end()
	if r.up {
		r.session.Flush()
		r.noteWarnings()
	}
	if r.session != nil {
		r.session.EmitPostponed()
	}
	r.noteUnfilledVelocities()
	for i := range r.held {
		r.endSpans(i)
		r.heldValues[i].reportEpisodes(r.sink.Episode)
	}
	if r.session != nil && r.wanted {
		r.tally.stats(r.session.Stats())
		r.tally.OutOfRange = min(r.cutoff.hidden, r.tally.Readings)
		r.tally.Readings -= r.tally.OutOfRange
		if r.tally.Skipped[view.BadPayload.String()] > 0 {
			r.judged.Miss(condition.Unreadable)
		}
	}
	if last := core.End(r.core); r.sink.End != nil && !math.IsNaN(last) {
		r.sink.End(last)
	}
}

// decided passes on the output of the robot's core.
func (r *Robot) decided(ready *core.Ready) {
	for _, event := range ready.Events {
		if event.Kind == core.Changed && r.sink.Rule != nil {
			r.sink.Rule(event.Rule, event.State, event.At)
		}
	}
	if r.sink.Decided != nil {
		r.sink.Decided(ready)
	}
}

// Tally is what was counted of the robot.
func (r *Robot) Tally() Tally { return r.tally }

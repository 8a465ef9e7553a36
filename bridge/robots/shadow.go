package robots

import (
	"slices"
	"time"

	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/layout"
	"callboard/bridge/robots/shadow"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

// What follows is called under the session's testing lock.

// begin begins a session with the robot's Player server.
func (r *robot) begin(devices []*player.Device) {
	r.published = nil
	r.endAwayRules()
	r.recall()
	r.suspension.note(slices.ContainsFunc(devices, func(d *player.Device) bool { return d.Annotation.Resetting }), r.session.now())
	server := r.session.serverKind(devices)
	r.clips.Up(devices)
	r.core.Up(devices, server)
	if r.session.server.ROSSource != nil {
		defer r.beginROS()
	} else if client := r.session.client; client != nil {
		r.core.MeasureLink(client.SetupRoundTrip().Seconds())
	}
	r.askFirstClock(devices)
	r.matching.Inputs().Server = server
	if r.follows() {
		r.shadow.Up(r.instant(), devices)
		return
	}
	if r.delayed {
		r.matching.Up(devices)
	}
	r.anew(true)
}

// end ends it.
func (r *robot) end() {
	r.published = nil
	r.suspension.note(false, 0)
	r.core.Down()
	select {
	case <-r.session.ending:
		r.clips.Down(true)
	default:
		r.clips.Down(false)
	}
	r.past.add(entry{at: time.Now(), down: true})
	if r.follows() {
		r.shadow.Down()
		return
	}
	if r.delayed {
		r.matching.Down()
	}
	r.anew(false)
}

func (r *robot) anew(up bool) {
	if r.trail != nil {
		r.trail.Anew(up)
		r.post()
	}
}

// follows reports whether the robot is a standby's, which follows the active. One that
// goes on in its place is no more so with another session.
func (r *robot) follows() bool {
	if r.shadow != nil && r.shadow.Passing() {
		r.shadow = nil
	}
	return r.shadow != nil
}

func (r *robot) changed(d *player.Device) {
	if !d.Annotation.Published {
		r.suspension.note(d.Annotation.Resetting, r.session.now())
		r.probedDevice.CompareAndSwap(nil, new(d.Addr)) // it may have begun without devices
	}
	r.clips.Known(d)
	r.core.Known(d)
	if r.trail != nil {
		r.trail.Changed(d)
	}
	if r.shadow != nil {
		r.shadow.Changed(d)
	} else if r.delayed {
		r.matching.Changed(d)
	}
	r.post()
}

// arrive takes a message. It reports whether something is held for completion.
func (r *robot) arrive(x player.Reading) (holds bool) {
	r.past.add(entry{at: r.session.decoded, device: x.Device, subtype: x.Subtype, time: x.Time, body: r.session.raw})
	if r.shadow != nil {
		r.clips.Arrive(x)
		r.core.Arrive(x)
		r.shadow.Message(r.instant(), x.Device, shadow.Message{Subtype: x.Subtype, Time: x.Time, Body: r.session.raw})
		r.passed()
		r.post()
		return r.core.Holding() || !r.behind() && r.matching.Holding()
	}
	if r.trail != nil {
		r.replicateTrial(x.Device)
	}
	r.test(x)
	if r.trail != nil {
		r.trail.Tested(layout.Bare(x.Device.Addr), r.matching.Version(), x.Subtype, x.Time, r.session.raw)
		r.post()
	}
	return r.matching.Holding() || r.delayed && r.core.Holding()
}

// test tests a reading against the rules and the clients' subscriptions.
func (r *robot) test(x player.Reading) {
	r.clips.Arrive(x)
	r.core.Arrive(x)
	if r.delayed {
		r.matching.Arrive(x)
	}
}

// behind reports whether the robot only follows the active.
func (r *robot) behind() bool { return r.shadow != nil && !r.shadow.Passing() }

// passed lets go of what follows once messages come by themselves.
func (r *robot) passed() {
	if r.shadow.Done() {
		r.shadow = nil
	}
}

// flush gives what is held for completion.
func (r *robot) flush() {
	if r.delayed {
		r.core.Flush()
	}
	if r.behind() || !r.matching.Holding() {
		return
	}
	r.session.stopwatch.start(r, &r.session.lane, time.Now())
	defer r.session.stopwatch.stop()
	r.past.add(entry{at: r.session.decoded})
	r.matching.Flush()
	if r.trail != nil {
		r.trail.Flushed()
		r.post()
	}
}

// post hands over what has matched since the last call.
func (r *robot) post() {
	if len(r.matched) > 0 {
		r.session.notePost()
		r.session.owner.config.Post(r.name, r.matched, r.session.decoded, r.trail.Post(nil))
		r.matched = nil
	}
}

func (r *robot) isUp() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state == protocol.RobotUp
}

func (r *robot) instant() api.Instant {
	return api.Instant(r.session.owner.config.Clock.Micro())
}

// What follows is for whoever leads a pair's side.

// trail returns a robot's trail. It outlives a replaced session, so that the standby sees
// an ordinary reconnect.
func (r *Robots) trail(robot string) *shadow.Trail {
	if r.trails[robot] == nil {
		r.trails[robot] = r.config.Recorder.Trail(robot)
	}
	return r.trails[robot]
}

// Tell posts what the session with a robot has come to, for the standby (R8).
func (r *Robots) Tell(robot string) {
	one := r.find(robot)
	if one == nil || one.trail == nil {
		return
	}
	one.session.testing.Lock()
	defer one.session.testing.Unlock()
	one.postState()
}

// postState requires the testing lock.
func (r *robot) postState() {
	if r.trail == nil || r.shadow != nil || !r.session.begun {
		return
	}
	policies, version := r.matching.Policies()
	if r.matching.CountHeld() > 0 { // the standby cannot rebuild them from a state
		r.matching.ReleaseHeld()
		r.trail.Expired(0)
	}
	r.post() // initial notifications precede the state that includes them
	state := &shadow.State{Version: version, Held: r.matching.Holding(), Policies: policies, Histories: r.matching.Histories()}
	state.Skipped = r.matching.SkippedKeys()
	state.Trial = r.currentTrial()
	state.NoPlayer, state.World = r.session.client == nil, r.session.server.World
	r.session.owner.config.Post(r.name, nil, r.session.decoded, r.trail.Post(state))
}

// Follow has a standby's robots do what the active has done; by returns the change of
// a version of the active's matcher. It is for the goroutine that installs.
func (r *Robots) Follow(items []shadow.Item, by func(version uint64) *subscribe.Change) {
	r.frames.Resolve(items)
	for len(items) > 0 {
		name, _ := of(items[0])
		n := 1
		for ; n < len(items); n++ {
			if next, _ := of(items[n]); next != name {
				break
			}
		}
		if one := r.find(name); one != nil && one.session.client != nil {
			one.follow(items[:n], by)
		} else {
			for _, x := range items[:n] {
				r.followPublished(name, x, by)
			}
		}
		items = items[n:]
	}
}

// Given tells a standby's robots of the readings in records, which the active has tested.
func (r *Robots) Given(records []api.Record) {
	for _, record := range records {
		given, is := record.(*api.GivenRecord)
		if !is {
			continue
		}
		if one := r.find(given.Reading.Robot); one != nil && one.session.client != nil {
			one.session.testing.Lock()
			if one.behind() {
				one.shadow.Given(given.Reading)
			}
			one.session.testing.Unlock()
		}
	}
}

// of returns which robot an item is of, and by which version.
func of(x shadow.Item) (robot string, version uint64) {
	switch x := x.(type) {
	case *shadow.Tested:
		return x.Robot, x.Version
	case *shadow.State:
		return x.Robot, x.Version
	case *shadow.Primed:
		return x.Robot, x.Version
	case *shadow.Skipped:
		return x.Robot, x.Version
	case *shadow.Ticked:
		return x.Robot, x.Version
	case *shadow.Published:
		return x.Robot, x.Version
	case *shadow.Flushed:
		return x.Robot, 0
	case *shadow.Expired:
		return x.Robot, 0
	case *shadow.Anew:
		return x.Robot, 0
	case *shadow.Trial:
		return x.Robot, 0
	case *shadow.Forgot:
		return x.Robot, 0
	}
	return "", 0
}

func (r *robot) follow(items []shadow.Item, by func(version uint64) *subscribe.Change) {
	r.session.testing.Lock()
	defer r.session.testing.Unlock()
	if !r.behind() {
		return
	}
	r.core.ActiveProgress()
	for _, x := range items {
		if forgot, is := x.(*shadow.Forgot); is {
			r.followForget(forgot)
			continue
		}
		_, version := of(x)
		r.followDevices(x)
		r.followTrial(x)
		r.shadow.Follow(r.instant(), x, by(version))
	}
	r.shadow.Advance()
}

// each calls do for each robot that follows the active.
func (r *Robots) each(do func(*robot)) {
	all := r.now()
	for _, name := range all.names {
		one := all.byName[name]
		one.session.testing.Lock()
		if one.behind() {
			do(one)
		}
		one.session.testing.Unlock()
	}
}

// Forget says that the active begins to tell anew.
func (r *Robots) Forget() {
	r.RemovePublished(r.Published()...)
	r.trials.unfollow()
	r.each(func(one *robot) { one.shadow.Forget() })
}

// Wants lists the robots that could follow the active if it told what its session with
// them has come to.
func (r *Robots) Wants() (names []string) {
	r.each(func(one *robot) {
		if one.shadow.Wants(one.instant()) {
			names = append(names, one.name)
		}
	})
	return names
}

// Behind counts the robots with which this side could not go on as the active would,
// also those that are away.
func (r *Robots) Behind() (n int) {
	r.each(func(one *robot) {
		if !one.shadow.Sound() {
			n++
		}
	})
	return n
}

// Sound lists the robots with which this side can go on as the active would.
func (r *Robots) Sound() (names []string) {
	r.each(func(one *robot) {
		if one.shadow.Sound() {
			names = append(names, one.name)
		}
	})
	return names
}

// roundAfter is when what the active has held for completion is given, if nothing has
// completed it.
const roundAfter = 100 * time.Millisecond

// GoOn goes on in the active's place, once the sets that are left are in the matcher.
// sound are the robots that are as they were. missed: of all others readings were
// missed.
func (r *Robots) GoOn(sound []string, missed bool) {
	r.changing.Lock()
	defer r.changing.Unlock()
	r.tookOver = true
	for _, one := range r.now().byName {
		one.core.TakeOver()
	}
	r.takeOverResets()
	r.active.open()
	r.TellAgain()
	goesOn := map[string]bool{}
	for _, name := range sound {
		goesOn[name] = true
	}
	after := map[string]*proximity.Frame{}
	defer r.comparing.hub.TakeOver(after)
	r.each(func(one *robot) {
		one.resumeTicks(after)
		one.notePublishedUse()
		ok := goesOn[one.name] && one.shadow.GoOn()
		if !ok {
			one.shadow.Anew(one.instant(), goesOn[one.name])
		}
		if one.shadow.Done() {
			one.shadow = nil
		}
		one.doubtPublished()
		one.prime()                 // the active may have failed before it did
		if one.matching.Holding() { // the client's own Round comes after messages only
			time.AfterFunc(roundAfter, one.session.Round)
		}
		if !ok && missed && one.isUp() {
			one.overflow(0)
		}
	})
}

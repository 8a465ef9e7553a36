package subscribe

import (
	"slices"

	"callboard/player"
	"callboard/subscribe/internal/eventtime"
	"callboard/subscribe/internal/health"
	"callboard/subscribe/internal/posereport"
	"callboard/subscribe/view"
)

// feed is one robot's view, input record and health, and the sessions that test its readings, in order.
type feed struct {
	robot    *view.Robot
	sessions []*Session
	parking  posereport.Parking
	health   health.Inputs

	earlierOutages map[historyID]*outage // see takeOutages
}

func newFeed(s *Session) *feed {
	f := &feed{sessions: []*Session{s}, earlierOutages: map[historyID]*outage{}}
	f.robot = view.NewRobot(f.test)
	f.robot.Name = s.config.Robot
	f.health.Robot = f.robot
	f.health.Events.Robot = f.robot
	f.health.IsSupplied = s.config.Sight != nil
	return f
}

// Precede makes a new session test the readings of another, before that does. They share its
// view and input record, so Up, Changed, Arrive, Pass, Flush and Down on either act on both.
// They belong to one goroutine from then on.
func (s *Session) Precede(next *Session) {
	s.feed = next.feed
	s.eval.robot = next.feed.robot
	s.eval.inputs = &s.feed.health
	s.eval.parking = &s.feed.parking
	s.eval.earlierOutages = s.feed.earlierOutages
	s.retester.events = &s.feed.health.Events
	s.feed.health.IsSupplied = s.feed.health.IsSupplied || s.config.Sight != nil
	s.feed.sessions = slices.Insert(s.feed.sessions, 0, s)
	s.Prime()
}

// Succeed makes a new session of a robot remember the faults that an ended one knew of, and what
// histories keep across a reconnect.
func (s *Session) Succeed(ended *Session) {
	s.feed.robot.Succeed(ended.feed.robot)
	s.feed.takeOutages(ended.feed)
}

// Close ends a session that precedes another, and frees its history. It reports no states.
func (s *Session) Close() {
	s.feed.sessions = slices.DeleteFunc(s.feed.sessions, func(other *Session) bool { return other == s })
	for _, h := range s.eval.histories {
		h.release()
	}
}

func (f *feed) test(a *view.Arrival) {
	for _, s := range f.sessions {
		s.eval.updateFlaws(a)
	}
	isReset := a.Back
	beginsTrial := a.BeginsTrial
	if beginsTrial {
		f.endTrial()
		f.health.Stamps.BeginTrial(a.Steady())
	}
	f.followClocks(isReset)
	if isReset {
		f.health.Restart()
	} else if device := a.Device; f.health.Events.Kinds != 0 && f.passToClock(a) {
		f.robot.Last(device.Addr) // the retests have reused a
	}
	f.health.Take(a)
	if a.IsBase() {
		f.parking.NoteMotion(a.Now.Position)
	}
	for _, s := range f.sessions {
		a.Back = isReset // a session that looks at the reading again gets it without
		a.BeginsTrial = beginsTrial
		s.test(a)
	}
	if isReset {
		f.retestEvents()
	}
}

// retestEvents follows a reset of the sessions' states, which no event may follow for hours.
func (f *feed) retestEvents() {
	for _, s := range f.sessions {
		if !s.blind {
			s.primeEvents(false)
		}
	}
}

// passToClock lets time pass up to a reading, which is nil if it is not tested. It reports whether
// anything was retested.
func (f *feed) passToClock(a *view.Arrival) bool {
	f.health.Events.FollowClock()
	if a != nil && f.health.Events.Named(a.Name) != nil { // Arrive has done that, while the last event stood
		return false
	}
	return f.passUntil(eventtime.AtClock(f.health.Events.Clock))
}

// passUntil lets time pass up to a reading.
func (f *feed) passUntil(now eventtime.Moment) (tested bool) {
	for _, s := range f.sessions {
		if !s.retester.isIdle() && s.retester.passUntil(now) {
			tested = true
		}
		s.retester.holdWindows(now.Clock, now)
	}
	return tested
}

func (f *feed) wait(arrival float64) {
	f.retestUntil(arrival)
	if f.robot.IsGathering() {
		f.endGathering(arrival)
	}
}

// endGathering has the diagnostics examined again whose nodes have had time to report.
// No further message may come.
func (f *feed) endGathering(arrival float64) {
	f.begin()
	defer f.end()
	f.robot.Inputs().Advance(arrival)
	for _, topic := range f.robot.EndGathering() {
		for _, s := range f.sessions {
			s.examineAgain(topic)
		}
	}
}

// examineLatest finds out again what the conditions lack on the latest readings.
func (f *feed) examineLatest() {
	f.begin()
	defer f.end()
	for _, d := range f.robot.Reporting() {
		for _, s := range f.sessions {
			s.examineAgain(d.Addr)
		}
	}
}

// examineAgain follows a change of what a device's latest reading lacks. No subscription's result has changed.
func (s *Session) examineAgain(device player.Addr) {
	if s.ticker != nil {
		s.ticker.evaluateAgain(device, s.epoch)
	}
	a := s.eval.robot.Last(device)
	if a == nil || s.blind || s.config.Retested == nil {
		return
	}
	events := &s.feed.health.Events
	if in := events.Named(a.Name); in != nil {
		a = s.retester.arrivalAt(in, in.Time()+events.Age(in, events.Now()))
	}
	s.eval.see(a)
	s.config.Retested(a)
}

func (f *feed) retestUntil(arrival float64) {
	isWaiting := func(s *Session) bool { return !s.retester.isIdle() }
	if f.health.Events.Kinds == 0 || !slices.ContainsFunc(f.sessions, isWaiting) {
		return
	}
	f.begin()
	defer f.end()
	f.robot.Inputs().Advance(arrival)
	now := f.health.Events.Now()
	for _, s := range f.sessions {
		s.retester.passUntil(now)
	}
}

func (f *feed) setArrival(arrival func() float64) {
	if arrival != nil {
		f.robot.SetArrival(arrival())
	}
}

func (f *feed) begin() {
	for _, s := range f.sessions {
		s.begin()
	}
}

func (f *feed) end() {
	for _, s := range f.sessions {
		if len(s.held) > 0 {
			s.reviewHeld()
		}
		s.end()
	}
}

// reviewKeeping keeps the messages of readings while a subscription of any session asks for them.
func (f *feed) reviewKeeping() {
	f.robot.Keep(slices.ContainsFunc(f.sessions, func(s *Session) bool { return s.wantsMessages }))
}

// Up begins a session with the robot's Player server, and resets the trigger state.
// devices are all that were opened of this robot.
func (s *Session) Up(devices []*player.Device) {
	f := s.feed
	f.begin()
	defer f.end()
	for _, s := range f.sessions {
		s.leave()
	}
	f.health.BeginConnection()
	f.robot.Up(devices)
	addrs := make([]player.Addr, 0, len(devices))
	for _, d := range devices {
		addrs = append(addrs, d.Addr)
	}
	for _, s := range f.sessions {
		s.reportStanding()
		s.status.devices.Store(&addrs)
	}
}

// Changed takes what was learned of a device since: its geometry, its
// configuration, its annotation, or that it exists.
func (s *Session) Changed(d *player.Device) {
	f := s.feed
	f.begin()
	defer f.end()
	old := f.robot.Device(d.Addr)
	if old != nil && d.Annotation.Silent { // a withdrawn device loses its reading
		for _, s := range f.sessions {
			s.emitPostponed(func(m postponedMatch) bool { return m.device == d.Addr })
		}
	}
	if old != nil && isOfOtherTrial(old, d) {
		f.leaveTrial(old, d)
	}
	f.robot.Changed(d)
	if old == nil || old.Geometry != d.Geometry || d.Annotation.Silent {
		f.reviewDevice(d)
	}
	isRedeclared := old != nil && old.Annotation.Declared != d.Annotation.Declared // its next event may be hours off
	if isRedeclared || old == nil && f.robot.Devices() == 1 {
		f.reportArrival()
	}
}

// reportArrival follows the first device of a robot that came up without any, as a published one
// does. Its values say that it is away, and it may have no reading that would replace them.
func (f *feed) reportArrival() {
	for _, s := range f.sessions {
		if s.ticker != nil {
			s.ticker.reportValues(s.epoch)
		}
	}
}

// reviewDevice follows a device that is new, silent, or may have another role.
func (f *feed) reviewDevice(d *player.Device) {
	for _, s := range f.sessions {
		s.status.know(d.Addr)
		s.retract(d)
		if d.Annotation.Published && d.Annotation.Silent {
			s.followUnpublished(d)
		}
	}
}

// Arrive takes one reading. A scan that may still be completed is held until
// a later reading or Flush.
func (s *Session) Arrive(r player.Reading) {
	f := s.feed
	f.begin()
	defer f.end()
	f.setArrival(s.config.Arrival)
	if f.health.Stamps.IsAwaiting() {
		f.endSteps(&r)
	}
	if f.health.Events.Kinds != 0 {
		if now, replaces := f.health.Events.Before(r); replaces {
			f.passUntil(now)
		}
	}
	known := f.robot.Devices()
	f.robot.Arrive(r)
	if f.robot.Devices() != known {
		f.reviewDevice(r.Device)
	}
}

// PassBeyond takes the stamp of a message after the end of a searched range. It starts no tick. At Offline.Settle,
// one of the base completes the last step, so that a device which is silent in it does not make its tick late.
func (s *Session) PassBeyond(device player.Addr, stamp float64) {
	if s.ticker != nil {
		s.ticker.poses.NoteLaterMessage(device, stamp)
	}
}

// Pass takes a message whose payload nobody looks at: of a kind that no
// installed subscription names. Its time is a reading's time all the same.
func (s *Session) Pass(d *player.Device, subtype uint8, time float64) {
	f := s.feed
	f.begin()
	defer f.end()
	f.setArrival(s.config.Arrival)
	trial := f.robot.Trial()
	isReset := f.robot.Pass(d, subtype, time)
	if isReset && f.robot.Trial() != trial {
		f.endTrial()
		f.health.Stamps.BeginTrial(time)
	}
	if isReset {
		f.health.Restart()
	} else if f.health.Events.Kinds != 0 {
		f.passToClock(nil)
	}
	for _, s := range f.sessions {
		s.passTime(time, isReset)
	}
	if isReset {
		f.retestEvents()
	}
}

// Flush tests what is held for completion, because no more input is waiting.
func (s *Session) Flush() {
	f := s.feed
	f.begin()
	defer f.end()
	f.robot.Flush()
}

// Down ends the session with the robot's Player server. It tests what is held, reports the true
// states of the trigger "change" as false (with the last reading of the device that tested
// them), and discards all readings.
func (s *Session) Down() {
	f := s.feed
	f.begin()
	defer f.end()
	f.robot.Flush()
	f.endSteps(nil)
	for _, s := range f.sessions {
		s.leave()
		s.status.devices.Store(new([]player.Addr))
	}
	f.health.ForgetReadings()
	f.robot.Down()
}

package robots

import (
	"slices"
	"time"

	"callboard/bridge/robots/members"
	"callboard/bridge/robots/memory"
	"callboard/bridge/robots/rosrobot"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/view"
)

// beginROS gives the core what the source knows of a robot whose session has begun. It requires the testing lock.
func (r *robot) beginROS() {
	source := r.session.server.ROSSource
	trip := source.LatestRoundTrip(r.name)
	r.measureLink(trip.Quickest)
	r.measureLink(trip.Duration)
	if r.forgetting { // the session that the command has ended still had the withdrawn sensors
		r.forgetMissing(anyName)
	}
	r.forgetting = false
	r.expectROSSensors()
}

// forgetROS passes a forget to the robot's ROS source, if it has one. It requires the testing lock.
func (r *robot) forgetROS(isChosen func(name string) bool) (dropped, warnings []string) {
	source := r.session.server.ROSSource
	if source == nil {
		return nil, nil
	}
	dropped, warnings, restarts := source.Forget(r.name, isChosen)
	r.forgetting = r.forgetting || restarts
	return dropped, warnings
}

// expectROSSensors makes the views miss what only the source remembers. It requires the testing lock.
func (r *robot) expectROSSensors() {
	remembered := r.session.server.ROSSource.Sensors(r.name)
	for _, v := range r.views() {
		v.ExpectSensors(unknownSensors(remembered, v.Sensors()))
	}
}

// doubtROSReadings follows a takeover. A standby that first saw a sensor frozen has timed it by receipt, so
// its readings are no evidence. It requires the testing lock.
func (r *robot) doubtROSReadings() {
	if r.hadOtherIdentity.Swap(false) {
		r.views()[0].Inputs().AwaitNewStamps()
	}
}

// unknownSensors returns the sensors that only the source remembers, as after a restart.
func unknownSensors(all []player.Addr, known []view.Source) (unknown []view.Source) {
	for _, a := range all {
		sensor := view.Source{Interface: a.Interf.String(), Name: a.String(), Kind: a.Interf.String()}
		if a.Interf == player.InterfacePosition2D {
			sensor.Kind = view.KindPosition.String()
		}
		if !slices.ContainsFunc(known, func(s view.Source) bool { return s.Name == sensor.Name }) {
			unknown = append(unknown, sensor)
		}
	}
	return unknown
}

func (r *robot) measureLink(roundTrip time.Duration) {
	r.core.MeasureLink(roundTrip.Seconds())
	if r.delayed {
		r.matching.Inputs().MeasureLink(roundTrip.Seconds())
	}
}

// takePong passes a round trip to the bridge through the Player connection, so that it follows
// the readings that came before it.
func (s *session) takePong(trip rosrobot.RoundTrip) {
	s.pong.Store(&trip)
	s.client.AskClock()
}

// takeROSClock takes a reply of a ROS robot's Player server. That runs in this process, so only a
// reply that follows a pong says anything about the link. It requires the testing lock.
func (s *session) takeROSClock(asked time.Time, serverClock float64) {
	trip := s.pong.Load()
	if trip == nil || asked.Before(trip.Ended) {
		return
	}
	s.pong.CompareAndSwap(trip, nil)
	report := player.ClockReport{Clock: trip.BridgeClock}
	if trip.Simulated {
		report = player.ClockReport{Clock: serverClock, MayRunAtAnyRate: true, HasOtherClocks: !trip.RelaysClock}
	}
	s.takeRoundTrip(trip.Ended.Add(-trip.Duration), report)
}

func (m Memory) rosBridges() []members.Bridge {
	if m.robots.config.ROSBridges == nil {
		return nil
	}
	return m.robots.config.ROSBridges()
}

// restoreROS gives a record's identity to its bridge, and reports whether there is one.
func (m Memory) restoreROS(record memory.Record) bool {
	bridges := m.rosBridges()
	i := slices.IndexFunc(bridges, func(b members.Bridge) bool { return b.Has(record.Of) })
	if i >= 0 && record.ROS != "" {
		if one := m.robots.find(record.Of.Robot); one != nil { // on a standby
			own, _ := bridges[i].Source.Identities()
			one.hadOtherIdentity.Store(own[one.name] != record.ROS)
		}
		if err := bridges[i].Source.Remember(record.Of.Robot, record.ROS); err != nil {
			m.robots.log.Error("cannot restore a ROS robot", "robot", record.Of.Robot, "error", err)
		}
	}
	return i >= 0
}

// dependsOn reports whether a limit or latch applies to a robot, or may compare another with it.
func (b *rulebook) dependsOn(robot string) bool {
	for i, rule := range b.rules {
		if rule.Restricts() && (b.compares(i) || subscribe.MatchesAny(rule.Robots, robot)) {
			return true
		}
	}
	return false
}

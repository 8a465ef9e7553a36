package roslive

import (
	"cmp"
	"time"
)

const (
	lateInput      = 500 * time.Millisecond // a velocity that is older has expired on its way
	clockStepAfter = 5 * time.Second        // a delay that lasts this long while pings are answered is a step of the clock
	unrelatedClock = time.Minute            // between stamps and receive times; beyond it, the stamps are simulated
	earliestWall   = 1e18                   // ns, in 2001; earlier receive times are simulated
)

// feedback is what a Drive has learned from the messages of one connection.
type feedback struct {
	link         delayGauge // from the bridge to here
	delayedSince time.Time  // zero: the latest message was not late
	stamps       delayGauge // from the odometry's source to the bridge

	odometryAt    time.Time // when the latest message arrived
	advancedAt    time.Time // when the latest usable one did
	odometryFault string    // why the latest one was unusable
	latest        motionSample

	inputFault string // why the latest input was dropped or changed
}

// Message takes a message of any topic.
func (d *Drive) Message(m Message) {
	if !d.Uses(m.Channel.Topic) {
		return
	}
	if m.Channel.Topic == d.topics.input {
		d.takeInput(m)
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.takeOdometry(time.Now(), m)
}

// linkDelay returns how much longer than usual a message took from the bridge. A simulated
// clock may run at any rate, so there only pings reveal a delay.
func (d *Drive) linkDelay(now time.Time, m Message) time.Duration {
	if _, simulated := d.conn.Time(); simulated || m.Received < earliestWall {
		return 0
	}
	delay := d.link.excess(now, now.Sub(d.began)-time.Duration(m.Received))
	switch {
	case delay < lateInput || m.Late:
		d.delayedSince = time.Time{}
	case d.delayedSince.IsZero():
		d.delayedSince = now
	case now.Sub(d.delayedSince) > clockStepAfter:
		d.link = delayGauge{}
	}
	return delay
}

func (d *Drive) takeOdometry(now time.Time, m Message) {
	d.odometryAt = now
	delay := d.linkDelay(now, m)
	s, err := decodeOdometry(m.Data, d.conn.Encoding())
	if err != nil {
		d.odometryFault = "its odometry is malformed: " + err.Error()
		return
	}
	s.stamp = cmp.Or(s.stamp, m.Received)
	if s.stamp == d.latest.stamp {
		d.odometryFault = "the stamp of its odometry does not advance"
		return
	}
	if age := time.Duration(m.Received - s.stamp); age.Abs() < unrelatedClock {
		if _, simulated := d.conn.Time(); simulated {
			age = max(age, 0) // the bridge's copy of the clock lags after a stall, and that is no offset
		}
		delay += d.stamps.excess(now, age)
	}
	s.measuredAt = now.Add(-delay)
	advanced := s.stamp > d.latest.stamp
	d.latest = s
	if !advanced || m.Late {
		d.odometryFault = "its odometry arrives late"
		return
	}
	d.advancedAt = now
	d.odometryFault = ""
	d.judgeRest(s)
}

// robotTime returns the time on the robot in ns. Without evidence it is 0, which ROS
// controllers take as now.
func (d *Drive) robotTime(now time.Time) int64 {
	if simulatedTime, simulated := d.conn.Time(); simulated {
		return simulatedTime
	}
	if d.latest.stamp != 0 {
		return d.latest.stamp + int64(now.Sub(d.latest.measuredAt))
	}
	if !d.link.updatedAt.IsZero() {
		return int64(now.Sub(d.began) - d.link.least)
	}
	return 0
}

func (d *Drive) takeInput(m Message) {
	twistType := twistTypeOf(m.Channel)
	if !isTwistType(twistType) {
		return // Review has warned of it
	}
	d.mu.Lock()
	v, planar, err := decodeTwist(m.Data, d.conn.Encoding(), twistType)
	late := d.linkDelay(time.Now(), m) >= lateInput || m.Late
	fault := ""
	switch {
	case err != nil:
		fault = "a malformed message is dropped: " + err.Error()
	case late:
		fault = "velocities that arrive late are dropped"
	case !planar:
		fault = "only linear.x, linear.y and angular.z are passed on"
	}
	isNews := d.inputFault == "" && fault != ""
	d.inputFault = fault
	receive := d.receive
	d.mu.Unlock()
	if isNews {
		d.config.Logger.Warn("problem with the input topic", "topic", m.Channel.Topic, "problem", fault)
	}
	if err == nil && !late && receive != nil {
		receive(m.Channel.Topic, v)
	}
}

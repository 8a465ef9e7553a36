package roslive

import (
	"cmp"
	"time"
)

const (
	unrelatedClock = time.Minute // between stamps and receive times; beyond it, the stamps are simulated
	earliestWall   = 1e18        // ns, in 2001; earlier receive times are simulated
)

// feedback is what a Drive has learned from the messages of one connection.
type feedback struct {
	link   delayGauge // from the bridge to here
	stamps delayGauge // from the odometry's source to the bridge

	odometryAt    time.Time // when the latest message arrived
	advancedAt    time.Time // when the latest usable one did
	odometryFault string    // why the latest one was unusable
	latest        motionSample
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
	if bridgeTime, known := d.conn.meter.bridgeTime(now); known { // sensors show it even while the input is idle
		d.link = delayGauge{least: now.Sub(d.began) - time.Duration(bridgeTime), updatedAt: now}
		return max(0, time.Duration(bridgeTime-m.Received))
	}
	d.link.measure(now, now.Sub(d.began)-time.Duration(m.Received))
	if d.link.jump.reversed && d.link.jumpHasLasted() && !m.Late {
		d.link.adoptJump()
	}
	return d.link.delay
}

// stampDelay returns how much longer than usual odometry took to reach the bridge. stepped says
// that the base's clock has just been set back.
func (d *Drive) stampDelay(now time.Time, age time.Duration, stepped bool) time.Duration {
	if age.Abs() >= unrelatedClock {
		return 0
	}
	if _, simulated := d.conn.Time(); simulated {
		age = max(age, 0) // the bridge's copy of the clock lags after a stall, and that is no offset
	}
	d.stamps.measure(now, age)
	if stepped || d.stamps.jumpHasLasted() {
		d.stamps.adoptJump()
	}
	return d.stamps.delay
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
	stepped := s.stamp < d.latest.stamp && s.continues(d.latest)
	delay += d.stampDelay(now, time.Duration(m.Received-s.stamp), stepped)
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

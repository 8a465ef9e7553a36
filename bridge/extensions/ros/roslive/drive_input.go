package roslive

import (
	"fmt"
	"time"

	"callboard/player/iface"
)

const lateInput = 500 * time.Millisecond // a velocity that is older has expired on its way

// inputRecord is what a Drive has learned about its input. It outlasts connections, because the
// sender's clock does.
type inputRecord struct {
	stamps delayGauge // from the sender to the bridge
	fault  string     // why the latest message was dropped or changed
	offset string     // a warning about the sender's clock
}

// stampDelay returns how much longer than usual a velocity took to reach the bridge. Times are in ns.
func (r *inputRecord) stampDelay(now time.Time, stamp, received int64) time.Duration {
	if stamp == 0 { // ROS controllers take it as now
		return 0
	}
	if (stamp < earliestWall) != (received < earliestWall) {
		r.offset = "the age of its velocities is unknown, because only one of their sender and the bridge uses the wall clock; check use_sim_time"
		return 0
	}
	r.stamps.measure(now, time.Duration(received-stamp))
	if r.stamps.jumpHasLasted() {
		r.stamps.adoptJump()
	}
	r.offset = describeOffset(r.stamps.least)
	return r.stamps.delay
}

// describeOffset returns a warning about stamps that are behind the bridge's clock, or "".
func describeOffset(behind time.Duration) string {
	if behind.Abs() < lateInput {
		return ""
	}
	direction := "behind"
	if behind < 0 {
		direction = "ahead of"
	}
	return fmt.Sprintf("its stamps are always %v %s the bridge's clock, and its velocities are obeyed; synchronize the sender's clock, or look for a delay",
		behind.Abs().Round(100*time.Millisecond), direction)
}

func (d *Drive) takeInput(m Message) {
	twistType := twistTypeOf(m.Channel)
	if !isTwistType(twistType) {
		return // Review has warned of it
	}
	d.mu.Lock()
	before := d.input
	v, passes := d.judgeInput(time.Now(), m, twistType)
	after := d.input
	receive := d.receive
	d.mu.Unlock()
	if before.fault == "" && after.fault != "" {
		d.config.Logger.Warn("problem with the input topic", "topic", m.Channel.Topic, "problem", after.fault)
	}
	if before.offset == "" && after.offset != "" {
		d.config.Logger.Warn("problem with the input topic", "topic", m.Channel.Topic, "problem", after.offset)
	}
	if passes && receive != nil {
		receive(m.Channel.Topic, v)
	}
}

// judgeInput decodes a message of the input, and records its fault. A stop passes at any age.
func (d *Drive) judgeInput(now time.Time, m Message, twistType string) (v iface.Pose2D, passes bool) {
	linkDelay := d.linkDelay(now, m)
	t, err := decodeTwist(m.Data, d.conn.Encoding(), twistType)
	if err != nil {
		d.input.fault = "a malformed message is dropped: " + err.Error()
		return v, false
	}
	stampDelay := d.input.stampDelay(now, t.stamp, m.Received)
	moves := t.velocity != iface.Pose2D{}
	switch {
	case moves && (linkDelay >= lateInput || m.Late):
		d.input.fault = "velocities that arrive late are dropped"
		return v, false
	case moves && linkDelay+stampDelay >= lateInput:
		d.input.fault = fmt.Sprintf("velocities whose stamps are old are dropped; the latest is %v older than usual", (linkDelay + stampDelay).Round(100*time.Millisecond))
		return v, false
	case !t.planar:
		d.input.fault = "only linear.x, linear.y and angular.z are passed on"
	default:
		d.input.fault = ""
	}
	return t.velocity, true
}

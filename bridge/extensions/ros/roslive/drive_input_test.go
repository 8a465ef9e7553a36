package roslive

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"callboard/internal/rosdef"
	"callboard/player/iface"
)

const bridgeClock = 30 * 365 * 24 * time.Hour // a bubble starts in 2000

// inputRig passes a TwistStamped to a Drive every 0.1 s. It needs a synctest bubble.
type inputRig struct {
	*Drive
	passed bool
}

func newInputRig() *inputRig {
	r := &inputRig{Drive: NewDrive(DriveConfig{Output: "out", Input: "in"})}
	r.connect()
	r.OnInput(func(string, iface.Pose2D) { r.passed = true })
	return r
}

func (r *inputRig) connect() {
	r.conn = &Conn{}
	r.conn.info.Encodings = []string{rosdef.ROS1}
	r.topics.input = "/in"
}

// passes sends a velocity that the bridge received a while ago, and that was of some age then.
// A negative age gives a zero stamp.
func (r *inputRig) passes(speed float64, age, queued time.Duration) bool {
	<-time.After(100 * time.Millisecond)
	received := time.Now().Add(bridgeClock - queued).UnixNano()
	stamp := received - int64(age)
	if age < 0 {
		stamp = 0
	}
	r.passed = false
	channel := &Channel{Topic: "/in", SchemaName: "geometry_msgs/TwistStamped"}
	r.Message(Message{Channel: channel, Received: received, Data: appendTwist(nil, rosdef.ROS1, twistStamped, stamp, iface.Pose2D{Px: speed})})
	return r.passed
}

func (r *inputRig) warns(text string) bool {
	return strings.Contains(strings.Join(r.Warnings(), "\n"), text)
}

func TestOldInputIsDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newInputRig()
		if !r.passes(1, 0, 0) || len(r.Warnings()) > 0 {
			t.Fatalf("a current velocity is dropped or causes warnings: %q", r.Warnings())
		}
		if r.passes(1, 5*time.Second, 0) || !r.warns("stamps are old") {
			t.Errorf("a velocity that is 5 s old passes or is not reported: %q", r.Warnings())
		}
		if !r.passes(0, 5*time.Second, 0) {
			t.Error("an old stop is dropped")
		}
		if !r.passes(1, -1, 0) {
			t.Error("a zero stamp is dropped")
		}
		r.Disconnected()
		r.connect()
		for age := 5 * time.Second; age < 90*time.Second; age += 100 * time.Millisecond {
			if r.passes(1, age, 0) {
				t.Fatalf("after a reconnect, a frozen stamp passes at an age of %v", age)
			}
		}
		if !r.passes(1, 0, 0) || len(r.Warnings()) > 0 {
			t.Errorf("a current velocity is dropped or causes warnings: %q", r.Warnings())
		}
	})
}

func TestConstantOffsetOfInputIsAWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newInputRig()
		if !r.passes(1, 5*time.Second, 0) || !r.warns("5s behind") {
			t.Errorf("a sender with a slow clock is dropped or not reported: %q", r.Warnings())
		}
		for range 60 { // its clock steps back
			r.passes(1, 8*time.Second, 0)
		}
		if !r.passes(1, 8*time.Second, 0) || !r.warns("8s behind") {
			t.Errorf("the new offset is not adopted or not reported: %q", r.Warnings())
		}
	})
}

func TestGradualDelayOfInput(t *testing.T) {
	const messagesPerSecond = 10
	for growth, isObeyed := range map[time.Duration]bool{900 * time.Microsecond: true, 2 * time.Millisecond: false} { // per second
		synctest.Test(t, func(t *testing.T) {
			const age = 2 * time.Second
			r := newInputRig()
			for grown := time.Duration(0); grown < age; grown += growth / messagesPerSecond {
				r.passes(1, grown, 0)
			}
			if r.passes(1, age, 0) != isObeyed || !r.warns("behind") {
				t.Errorf("at %v/s: obeyed is %v, with the warnings %q", growth, r.passed, r.Warnings())
			}
			if restarted := newInputRig(); !restarted.passes(1, age, 0) || !restarted.warns("2s behind") {
				t.Errorf("after a restart, the delay is not reported as an offset: %q", restarted.Warnings())
			}
		})
	}
}

// The SDK's queue drops its oldest messages, so its delay grows and then stays, while pings are answered.
func TestFullQueueIsNoClockStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newInputRig()
		for i := range 300 {
			queued := min(time.Duration(i)*40*time.Millisecond, 6*time.Second)
			if r.passes(1, 0, queued) && queued > time.Second {
				t.Fatalf("a velocity passes after %v in the queue", queued)
			}
		}
	})
}

func TestInputResumesAfterTheBridgeClockStepsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newInputRig()
		r.passes(1, 0, 0)
		for range 60 {
			r.passes(1, 0, 3*time.Second)
		}
		if !r.passes(1, 0, 3*time.Second) {
			t.Errorf("velocities are still dropped: %q", r.Warnings())
		}
	})
}

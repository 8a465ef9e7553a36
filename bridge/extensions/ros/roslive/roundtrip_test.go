package roslive

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
)

// meterRig passes a sensor's message to a meter every 0.1 s.
type meterRig struct {
	meter
	now       time.Time
	clockStep time.Duration // of the bridge
}

func newMeterRig() *meterRig {
	r := &meterRig{now: time.Unix(2e9, 0)}
	r.run(time.Second, 0)
	return r
}

// run sends messages that have waited in the queue.
func (r *meterRig) run(span, queued time.Duration) {
	for end := r.now.Add(span); r.now.Before(end); {
		r.now = r.now.Add(100 * time.Millisecond)
		r.takeMessage(r.now, r.now.Add(r.clockStep-queued).UnixNano())
	}
}

func (r *meterRig) fillQueue() {
	for queued := time.Duration(0); queued <= 3*time.Second; queued += 40 * time.Millisecond {
		r.run(100*time.Millisecond, queued)
	}
}

func (r *meterRig) expectRoundTrip(t *testing.T, want time.Duration) {
	t.Helper()
	r.takePong(r.now, time.Millisecond, time.Millisecond)
	if got := r.latestTrip().Duration; (got - want).Abs() > 20*time.Millisecond {
		t.Errorf("got a round trip of %v, want %v", got, want)
	}
}

func TestLastingBacklogIsNoDrift(t *testing.T) {
	r := newMeterRig()
	r.fillQueue()
	r.run(5*time.Hour, 3*time.Second)
	r.expectRoundTrip(t, 3*time.Second)
	r.run(time.Second, 0)
	r.expectRoundTrip(t, 0)
}

func TestLastingBacklogEndsTheConnection(t *testing.T) {
	conn, err := dialWith(t.Context(), dialTCP, roslivetest.New(t, roslivetest.Config{SDK: true}).URL, nil)
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	conn.meter.takeMessage(now, now.UnixNano())
	for _, elapsed := range []time.Duration{2 * time.Second, time.Hour} {
		conn.meter.takeMessage(now.Add(elapsed), now.Add(elapsed-time.Second).UnixNano())
	}
	ctx, cancel := context.WithTimeout(t.Context(), deadAfter)
	defer cancel()
	if err := conn.Run(ctx, channelCheck{t}); !strings.Contains(err.Error(), "have been late") {
		t.Errorf("the connection has ended with %q", err)
	}
}

func TestClockStepHidesNoBacklog(t *testing.T) {
	for _, step := range []time.Duration{-time.Minute, time.Minute} {
		r := newMeterRig()
		r.fillQueue()
		r.clockStep = step
		r.run(time.Second, 3*time.Second)
		r.expectRoundTrip(t, 3*time.Second)
		r.run(time.Second, 0)
		r.expectRoundTrip(t, 0)
	}
}

func TestReorderedMessagesKeepTheBacklog(t *testing.T) {
	for _, lateOnes := range []time.Duration{1, 3} {
		r := newMeterRig()
		r.fillQueue()
		for range 10 {
			r.run(lateOnes*100*time.Millisecond, 3200*time.Millisecond)
			r.run(200*time.Millisecond, 3*time.Second)
		}
		r.expectRoundTrip(t, 3*time.Second)
		r.run(time.Second, 0)
		r.expectRoundTrip(t, 0)
	}
}

func TestPongsBetweenTwoMessagesKeepTheBacklog(t *testing.T) {
	r := newMeterRig()
	r.fillQueue()
	r.expectRoundTrip(t, 3*time.Second)
	r.expectRoundTrip(t, 3*time.Second)
	r.now = r.now.Add(2 * time.Second) // a simulation has paused
	r.expectRoundTrip(t, 0)
}

// sense passes a sensor's message that has waited in the queue to the connection.
func (r *inputRig) sense(queued time.Duration) {
	r.conn.meter.takeMessage(time.Now(), time.Now().Add(bridgeClock-queued).UnixNano())
}

func TestInputStaysLateBehindALastingBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newInputRig()
		for i := range 6000 {
			queued := min(time.Duration(i)*40*time.Millisecond, 800*time.Millisecond)
			r.sense(queued)
			if r.passes(1, 0, queued) && queued > 600*time.Millisecond {
				t.Fatalf("velocity %d passes after %v in the queue", i, queued)
			}
		}
	})
}

func TestBridgeClockStepsBackWhileInputIsIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newInputRig()
		r.passes(1, 0, 0)
		for i := range 100 {
			<-time.After(100 * time.Millisecond)
			r.sense(time.Duration(i/50) * 3 * time.Second)
		}
		if !r.passes(1, 0, 3*time.Second) {
			t.Errorf("a current velocity is dropped: %q", r.Warnings())
		}
	})
}

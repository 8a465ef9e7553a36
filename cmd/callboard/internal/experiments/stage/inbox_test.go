package stage

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const testInterval = 100 * time.Millisecond

// startedInbox has seen two steps of each device, and begins at 0.2 s.
func startedInbox(devices ...*device) *inbox {
	in := newInbox(testInterval, time.Minute)
	for step := 1; step <= 2; step++ {
		for _, d := range devices {
			publish(in, d, step)
		}
	}
	in.begin()
	return in
}

func publish(in *inbox, d *device, step int) {
	in.add(message{device: d, isReading: true, stamp: time.Duration(step) * testInterval})
	in.endBurst()
}

func isDue(in *inbox) bool {
	select {
	case <-in.due():
		return true
	default:
		return false
	}
}

// expectStep takes a step, and compares the steps in which its readings were stamped.
func expectStep(t *testing.T, in *inbox, want ...int) {
	t.Helper()
	if !isDue(in) {
		t.Fatal("the step is not due")
	}
	messages, _, err := in.take()
	var got []int
	for _, m := range messages {
		got = append(got, int(m.stamp/testInterval))
	}
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("got readings of steps %v and error %v; want %v", got, err, want)
	}
}

func TestStepWaitsForEachConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		quick := &device{isSimulated: true}
		slow := &device{isSimulated: true}
		in := startedInbox(quick, slow)
		publish(in, quick, 3)
		publish(in, quick, 4)
		if isDue(in) {
			t.Fatal("the step is due without the reading of one device")
		}
		publish(in, slow, 3)
		expectStep(t, in, 3, 3)
		publish(in, slow, 4)
		expectStep(t, in, 4, 4)
	})
}

func TestSilentDeviceDelaysOneStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		working := &device{isSimulated: true}
		silent := &device{isSimulated: true}
		in := startedInbox(working, silent)
		publish(in, working, 3)
		began := time.Now()
		<-in.due()
		if waited := time.Since(began); waited != testInterval/2 {
			t.Errorf("waited %v", waited)
		}
		expectStep(t, in, 3)
		publish(in, working, 4)
		expectStep(t, in, 4)
		publish(in, silent, 3)
		publish(in, working, 5)
		if isDue(in) {
			t.Fatal("the step is due without the device that sends again")
		}
		publish(in, silent, 5)
		expectStep(t, in, 3, 5, 5)
	})
}

func TestForeignClockDoesNotMoveSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		base := &device{isSimulated: true}
		in := startedInbox(base)
		publish(in, &device{}, 1e9)
		if isDue(in) {
			t.Fatal("another driver's stamp ended the step")
		}
		publish(in, base, 3)
		expectStep(t, in, 1e9, 3)
	})
}

func TestStoppedClockEndsTheRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := startedInbox(&device{isSimulated: true})
		<-in.due()
		if _, _, err := in.take(); err == nil || !strings.Contains(err.Error(), "no reading came from Stage for 1m0s") {
			t.Errorf("got %v", err)
		}
	})
}

// A run may begin after a device's only reading, and in the middle of a step.
func TestFirstStepWaitsForEachDevice(t *testing.T) {
	for _, lastStep := range []int{1, 2} {
		synctest.Test(t, func(t *testing.T) {
			base := &device{isSimulated: true}
			ranger := &device{isSimulated: true}
			in := newInbox(testInterval, time.Minute)
			publish(in, ranger, lastStep)
			publish(in, base, 2)
			in.begin()
			publish(in, base, 3)
			if isDue(in) {
				t.Fatalf("the step is due without the ranger, last heard in step %d", lastStep)
			}
			publish(in, ranger, 3)
			expectStep(t, in, 3, 3)
		})
	}
}

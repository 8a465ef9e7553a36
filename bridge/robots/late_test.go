package robots_test

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/robots"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// warming is a stage whose position2d:1 cannot be opened before it is ready.
type warming struct {
	stage
	ready time.Time
}

func (w *warming) Open(a player.Addr) error {
	if a.Index == 1 && time.Now().Before(w.ready) {
		return errors.New("not yet")
	}
	return nil
}

// TestDeviceOpensLate: a device that opens after its session has begun is advertised and
// read, whether it is its robot's first or not.
func TestDeviceOpensLate(t *testing.T) {
	for _, devices := range [][]string{{"position2d:1"}, {"position2d:0", "position2d:1"}} {
		synctest.Test(t, func(t *testing.T) {
			pipe := serve(t, &warming{ready: time.Now().Add(5 * time.Second)})
			matcher, err := subscribe.New(subscribe.Config{})
			if err != nil {
				t.Fatal(err)
			}
			out := &sink{events: make(chan robots.Event, 100)}
			r, err := robots.New(robots.Config{Matcher: matcher, Sink: out, Servers: []robots.Server{{Address: "base", Dial: pipe.Dial, Robot: "r0", Devices: devices}}})
			if err != nil {
				t.Fatal(err)
			}
			var running sync.WaitGroup
			running.Go(func() { r.Run(t.Context()) })
			t.Cleanup(running.Wait)
			for e, late := (robots.Event{}), time.After(time.Minute); !slices.Equal(e.Devices, devices); {
				select {
				case e = <-out.events:
				case <-late:
					t.Fatalf("the robot is advertised with %q; expected %q", e.Devices, devices)
				}
			}
			before := r.List()[0].Readings
			<-time.After(10 * time.Second)
			if d := r.List()[0].Devices[0]; d.Rate != 10 {
				t.Errorf("%s is listed with %v readings a second, want 10", d.Interface, d.Rate)
			}
			if l := r.List()[0]; l.State != protocol.RobotUp || int(l.Readings-before) < 99*len(devices) {
				t.Errorf("%d readings of %q in 10 s: %+v", l.Readings-before, devices, l)
			}
		})
	}
}

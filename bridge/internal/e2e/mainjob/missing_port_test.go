package mainjob

import (
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

// The indexes of spreadRobots.addresses.
const (
	scannerPort = 1
	avoiderPort = 2
)

func TestBaseWorksWithoutItsOtherPorts(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		robots := serveSpreadRobots(r)
		robots.stops[scannerPort]()
		robots.stops[avoiderPort]()
		b := r.Broker("b", robots.table)
		b.AwaitRobots(2)
		scans := observe(t, b, "laser.min < 5")
		client := r.Client(b)
		_, err := client.Command(t.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.2}})
		r.Must(err)
		r.Until("the base drives", func() bool { return robots.x(r) > 0.3 })
		_, err = client.Command(t.Context(), callboard.Command{Robot: "r0", Name: "stop"})
		if err == nil || !strings.Contains(err.Error(), "position2d:1 at "+robots.addresses[avoiderPort]) {
			t.Errorf("the stop answers %v; want an error that names the avoider", err)
		}
		robots.expectAtRest(t)
		if matches, blindFor := scans.drain(); len(matches) > 0 || len(blindFor) == 0 {
			t.Errorf("the missing scanner matches at %v, and is blind for %v", matches, blindFor)
		}
		if !strings.Contains(b.Log.String(), "port="+robots.addresses[scannerPort]) {
			t.Errorf("no warning names the port:\n%s", b.Log)
		}
		robots.starts[scannerPort]()
		r.Until("the scanner is read", func() bool {
			matches, _ := scans.drain()
			return len(matches) > 0
		})
	})
}

func TestMissingScannerDoesNotLiftALimit(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		robots := serveSpreadRobots(r)
		robots.stops[scannerPort]()
		b := r.Broker("b", robots.table+"[[rule]]\nname = \"near\"\nwhen = \"laser.min < 0.5\"\nlimit = { speed = 0 }\n")
		b.AwaitRobots(2)
		time.Sleep(10 * time.Second)
		_, _ = r.Client(b).Command(t.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.2}}) // refused or limited
		robots.expectAtRest(t)
	})
}

func (s *spreadRobots) expectAtRest(t *testing.T) {
	t.Helper()
	time.Sleep(time.Second)
	before := s.x(rig.Of(t))
	time.Sleep(2 * time.Second)
	if x := s.x(rig.Of(t)); x != before {
		t.Errorf("the robot has driven on from %v to %v", before, x)
	}
}

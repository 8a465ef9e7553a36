package subscribe

import (
	"math/bits"
	"slices"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// policyTime returns the time by which `for` and min_interval count. Jitter does not turn it back,
// and readings of several kinds are compared on the robot's clock.
func (p *plainSubscription) policyTime(a *view.Arrival) float64 {
	if bits.OnesCount32(uint32(p.named)) == 1 {
		return a.Time + a.Slip
	}
	return a.Time + a.Slip + a.Offset
}

// A bumper's first reading is 2 s behind the robot's clock, so it has a clock of its own.
func TestNaiveCountsForOnTheRobotsClock(t *testing.T) {
	sub, problem := newMatcher(t).Compile(protocol.Subscription{ID: "s", Condition: "true", For: 1.5})
	if problem != nil {
		t.Fatal(problem)
	}
	n := newNaive("r0")
	n.subs = []*plainSubscription{newPlain(t, 1, sub)}
	for _, time := range []float64{0, 1} {
		n.views.Arrive(player.Reading{Device: fiducial0, Time: time, Payload: &iface.FiducialData{}})
	}
	for _, time := range []float64{-1, 0} {
		n.views.Arrive(player.Reading{Device: bumper0, Time: time, Payload: &iface.BumperData{}})
	}
	if want := []string{"bumper:0@0 1/s"}; !slices.Equal(n.got, want) {
		t.Errorf("got %q, want %q", n.got, want)
	}
}

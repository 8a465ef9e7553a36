package brokertest

import (
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

const (
	costlyCount = 100 // subscriptions that SubscribeCostly makes

	// overloadTime is their work per scan in an overload. A broker is behind from 0.8 periods on.
	overloadTime = 3 * scanPeriod
)

// costlyCondition spends its time in math.Pow, so that a moderate scan is enough for an overload.
func costlyCondition(i int) string {
	return fmt.Sprintf("mean(filter(laser.ranges, # ** 1.7 + # ** 0.7 < %d)) < 0.01", 10+i)
}

// OverloadBeams returns the length of a scan on which the conditions of SubscribeCostly take
// overloadTime. It measures them, because their cost depends on the machine and on the evaluator.
func OverloadBeams(t *testing.T) int {
	t.Helper()
	const (
		sampleBeams = 2000
		evaluations = 5 // per sample: longer than a clock's resolution, shorter than a time slice
	)
	matcher, err := subscribe.New(subscribe.Config{})
	if err != nil {
		t.Fatal(err)
	}
	program, problem := matcher.Expression(costlyCondition(0))
	if problem != nil {
		t.Fatal(problem)
	}
	laser := &view.Laser{Ranges: slices.Repeat([]float64{2}, sampleBeams), Count: sampleBeams, MaxRange: 8}
	var machine condition.Machine
	// Other load only lengthens a sample, so the fastest one is closest to the CPU time.
	fastest := time.Duration(math.MaxInt64)
	for range 50 {
		began := time.Now()
		for range evaluations {
			env := &condition.Env{State: view.State{Laser: laser}, Have: view.KindLaser.Set()}
			if _, err := program.AppendValue(nil, &machine, env); err != nil {
				t.Fatal(err)
			}
		}
		fastest = min(fastest, time.Since(began)/evaluations)
	}
	beams := int(sampleBeams * overloadTime / (costlyCount * fastest))
	t.Logf("a condition takes %v on %d beams, so an overload needs %d", fastest, sampleBeams, beams)
	return beams
}

func ScanOf(beams int) *iface.LaserData {
	return &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 2 / float32(beams-1), MaxRange: 8, Ranges: slices.Repeat([]float32{2}, beams)}
}

// SubscribeCostly makes subscriptions that share no work, and never match.
func SubscribeCostly(t *testing.T, c *callboard.Client) {
	t.Helper()
	for i := range costlyCount {
		Subscribe(t, c, protocol.Subscription{ID: fmt.Sprint("costly", i), Condition: costlyCondition(i)})
	}
}

// KeepScanningWith returns the number of beams that a server's first robot sends, at first 3.
func KeepScanningWith(t *testing.T, p *Puppets) *atomic.Int32 {
	beams := new(atomic.Int32)
	beams.Store(3)
	KeepScanning(t, func(at float64) {
		p.Pub.Publish(player.Addr{Interf: player.InterfaceLaser}, 1, at, ScanOf(int(beams.Load())))
	})
	return beams
}

func DialAs(t *testing.T, id string, urls ...string) *callboard.Client {
	t.Helper()
	c, err := callboard.Dial(t.Context(), callboard.Config{Brokers: urls, Client: id})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func AwaitState(t *testing.T, c *callboard.Client, want bool) {
	t.Helper()
	AwaitEvent(t, c, func(n *callboard.Notification) bool {
		return n.Subscriptions[0].State != nil && *n.Subscriptions[0].State == want
	})
}

var SeesWall = protocol.Subscription{ID: "wall", Condition: "laser.min < 5", Robots: []string{"r0"}, Trigger: protocol.TriggerChange}

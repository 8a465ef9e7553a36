package brokertest

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	callboard "callboard/clients/go"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// OverloadBeams is the length of a scan on which subscribeCostly's conditions take far too long.
const OverloadBeams = 10_000

func ScanOf(beams int) *iface.LaserData {
	return &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 2 / float32(beams-1), MaxRange: 8, Ranges: slices.Repeat([]float32{2}, beams)}
}

// SubscribeCostly makes subscriptions that share no work, and never match.
func SubscribeCostly(t *testing.T, c *callboard.Client, count int) {
	t.Helper()
	for i := range count {
		condition := fmt.Sprintf("mean(filter(laser.ranges, sqrt(#) * # < %d)) < 0.01", 10+i)
		Subscribe(t, c, protocol.Subscription{ID: fmt.Sprint("costly", i), Condition: condition})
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

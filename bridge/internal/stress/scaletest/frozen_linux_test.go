package scaletest

import (
	"syscall"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/subscribe/protocol"
)

// BenchmarkFrozen reports how long a busy network takes to report the robot of a frozen broker as away.
func BenchmarkFrozen(b *testing.B) {
	const brokers = 10
	ring := startNetwork(b, "one", brokers, brokers)
	clients := ring.connect(b, 100)
	watcher := clients[0]
	check(b, watcher.subscribe(protocol.Subscription{ID: "near", Condition: benchtest.Near, Robots: []string{"r5"}}))
	for _, c := range clients[1:] {
		for _, sub := range oneRobotEach(100, brokers, "every") {
			check(b, c.socket.WriteJSON(protocol.Subscribe{Op: protocol.OpSubscribe, Subscription: sub}))
		}
	}
	if watcher.away.Load() > 0 {
		b.Fatal("the robot was away before its broker froze")
	}
	check(b, ring[5].Signal(syscall.SIGSTOP))
	began := time.Now()
	check(b, benchtest.Until(b.Context(), "the robot is away", func() (bool, error) { return watcher.away.Load() > 0, nil }))
	b.ReportMetric(time.Since(began).Seconds(), "s")
	b.ReportMetric(0, "ns/op")
}

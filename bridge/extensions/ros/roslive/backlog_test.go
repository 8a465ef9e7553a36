package roslive

import (
	"fmt"
	"testing"
	"time"
)

// playBacklog sends messages through a queue like the SDK's for 30 s. From the fifth second on,
// the link carries only a share of them for a span. speed is that of a simulation, or 0.
func playBacklog(rate, share float64, span time.Duration, speed int64) (wasLate, hasLost, hasDropped bool) {
	const step, weakFrom = 10 * time.Millisecond, 5 * time.Second
	start := time.Unix(1.8e9, 0)
	var b backlog
	var queue []int64
	var due, credit float64
	for elapsed := step; elapsed < 30*time.Second; elapsed += step {
		now := start.Add(elapsed)
		clock := now.UnixNano()
		if speed > 0 {
			clock = speed * int64(elapsed%(25*time.Second)) // it restarts
		}
		for due += rate * step.Seconds(); due >= 1; due-- {
			queue = append(queue, clock)
		}
		if excess := len(queue) - 1024; excess > 0 {
			queue = queue[excess:]
			hasDropped = true
		}
		credit += share * rate * step.Seconds()
		if elapsed < weakFrom || elapsed >= weakFrom+span {
			credit = float64(len(queue))
		}
		for ; credit >= 1 && len(queue) > 0; credit-- {
			b.take(now, Message{Received: queue[0]}, clock, speed > 0)
			queue = queue[1:]
		}
		hasLost = b.review(false, now) || hasLost
		wasLate = wasLate || b.hidesEvents()
	}
	return wasLate, hasLost, hasDropped
}

func TestBacklog(t *testing.T) {
	for _, tt := range []struct {
		rate, share      float64
		span             time.Duration
		wasLate, hasLost bool
	}{
		{rate: 1},
		{rate: 5000},
		{rate: 100, share: 0.1, span: 400 * time.Millisecond},
		{rate: 100, share: 0.5, span: 6 * time.Second, wasLate: true},
		{rate: 100, share: 0.1, span: 12 * time.Second, wasLate: true, hasLost: true},
		{rate: 1000, share: 0.9, span: 12 * time.Second, wasLate: true, hasLost: true},
		{rate: 1500, share: 0.1, span: time.Second, wasLate: true, hasLost: true},
		{rate: 3000, share: 0.6, span: 2 * time.Second, wasLate: true, hasLost: true},
	} {
		for _, speed := range []int64{0, 1, 8} {
			t.Run(fmt.Sprint(tt, speed), func(t *testing.T) {
				wasLate, hasLost, hasDropped := playBacklog(tt.rate, tt.share, tt.span, speed)
				if wasLate != tt.wasLate || hasLost != tt.hasLost || hasDropped != tt.hasLost {
					t.Errorf("late: %v, lost: %v, dropped: %v", wasLate, hasLost, hasDropped)
				}
			})
		}
	}
}

package clientcmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/deadline"
)

// A batch of state changes ends after stateQuiet without another, or after maxStateDelay.
const (
	stateQuiet    = 250 * time.Millisecond
	maxStateDelay = 2 * time.Second
)

// stateBatch collects "up" and "away" events, so that many robots share one line.
// It is safe for concurrent use.
type stateBatch struct {
	added chan struct{} // holds one

	mu     sync.Mutex
	groups []stateGroup // in the order of their lines
}

// stateGroup is the robots with the same change.
type stateGroup struct {
	first  *callboard.Robot
	robots map[string]bool
}

func newStateBatch() *stateBatch { return &stateBatch{added: make(chan struct{}, 1)} }

// add puts an event after the earlier ones of its robot.
func (b *stateBatch) add(event *callboard.Robot) {
	b.mu.Lock()
	defer b.mu.Unlock()
	robot := event.Robot.Robot
	target := -1
	for i, group := range slices.Backward(b.groups) {
		if group.robots[robot] {
			break
		}
		if group.first.State == event.State && group.first.Device == event.Device {
			target = i
		}
	}
	if target < 0 {
		target = len(b.groups)
		b.groups = append(b.groups, stateGroup{first: event, robots: map[string]bool{}})
	}
	b.groups[target].robots[robot] = true
	signal(b.added)
}

// takeLines empties the batch.
func (b *stateBatch) takeLines() (lines []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, group := range b.groups {
		lines = append(lines, group.line())
	}
	b.groups = nil
	return lines
}

// await returns when a batch is complete. It reports false if ctx has ended.
func (b *stateBatch) await(ctx context.Context) bool {
	select {
	case <-b.added:
	case <-ctx.Done():
		return false
	}
	for range maxStateDelay / stateQuiet {
		if !deadline.Pause(ctx, stateQuiet) {
			return false
		}
		select {
		case <-b.added:
		default:
			return true
		}
	}
	return true
}

func (g stateGroup) line() string {
	count := len(g.robots)
	if count == 1 {
		return robotState(g.first)
	}
	names := someRobots(slices.Collect(maps.Keys(g.robots)), count)
	if g.first.Device != "" {
		return fmt.Sprintf("device %s of %d robots is %s: %s", g.first.Device, count, g.first.State, names)
	}
	return fmt.Sprintf("%d robots are %s: %s", count, g.first.State, names)
}

// signal fills a channel that holds one, unless it is full.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

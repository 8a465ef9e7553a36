package robots

import (
	"context"
	"runtime"
	"sync/atomic"
)

const (
	readingsPerTurn = 32 // for each robot; enough to pay for a session's cold caches
	turnsPerRound   = 8  // so that the sessions get their share beside a goroutine that computes for a whole time slice
)

// turns makes late sessions wait outside the scheduler's queue. In it, each would work off its
// whole backlog before any command, client or punctual robot got the CPU.
//
// A turn is never given back, so a session that blocks holds up no other.
type turns struct {
	grants chan struct{} // closed when run has ended
}

// run grants a few turns whenever all other goroutines have had theirs, until ctx ends.
func (t *turns) run(ctx context.Context) {
	defer close(t.grants)
	for {
		for range turnsPerRound {
			select {
			case t.grants <- struct{}{}:
			case <-ctx.Done():
				return
			}
		}
		runtime.Gosched()
	}
}

// turn is a session's use of its turns.
type turn struct {
	isLate   atomic.Bool // its readings have waited for behind.Period or more
	readings int         // belongs to the session's goroutine
}

// takeReading waits if a late session with a number of robots has used up its turn.
func (t *turns) takeReading(own *turn, robots int) {
	if !own.isLate.Load() {
		return
	}
	own.readings++
	if own.readings >= readingsPerTurn*robots {
		own.readings = 0
		<-t.grants
	}
}

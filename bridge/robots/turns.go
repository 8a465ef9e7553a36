package robots

import (
	"context"
	"runtime"
	"sync/atomic"
)

// readingsPerTurn is long enough to pay for a session's cold caches.
const readingsPerTurn = 32

// turns makes the sessions of a broker that is behind wait outside the scheduler's queue. In it,
// each would work off its whole backlog before any command, client or status got the CPU.
//
// A turn is never given back, so a session that blocks holds up no other.
type turns struct {
	isOn   atomic.Bool
	grants chan struct{} // closed when run has ended
}

// run grants one turn whenever all other goroutines have had theirs, until ctx ends.
func (t *turns) run(ctx context.Context) {
	defer close(t.grants)
	for {
		select {
		case t.grants <- struct{}{}:
			runtime.Gosched()
		case <-ctx.Done():
			return
		}
	}
}

// takeReading waits for a turn if a session has used up its last. count is the session's own.
func (t *turns) takeReading(count *uint) {
	if !t.isOn.Load() {
		return
	}
	*count++
	if *count%readingsPerTurn == 0 {
		<-t.grants
	}
}

package stage

import (
	"context"
	"sync"
	"time"
)

// clockSlack is how far the coarse clock behind C's time() may lag.
const clockSlack = 20 * time.Millisecond

// seedGate gives each Stage another seed. Stage takes the second of the wall clock as its seed,
// at some moment after its process has started. So only one may be starting, and the next waits
// for the second after the one in which that is known to have happened.
type seedGate chan time.Time // holds the earliest next start, unless a Stage is starting

func newSeedGate() seedGate {
	g := make(seedGate, 1)
	g <- time.Time{}
	return g
}

// enter waits until a Stage may start. The caller must call seeded once that Stage has its
// seed, or has exited. Further calls do nothing.
func (g seedGate) enter(ctx context.Context) (seeded func(), err error) {
	var earliest time.Time
	select {
	case earliest = <-g:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	select {
	case <-time.After(time.Until(earliest)):
	case <-ctx.Done():
		g <- earliest
		return nil, ctx.Err()
	}
	return sync.OnceFunc(func() {
		now := time.Now()
		g <- now.Add(time.Second - time.Duration(now.Nanosecond()) + clockSlack)
	}), nil
}

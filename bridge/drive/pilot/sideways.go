package pilot

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"callboard/bridge/robots/why"
	"callboard/player/iface"
)

// sidewaysTime is how long the first sideways velocity waits for the base to show that it follows.
const sidewaysTime = 500 * time.Millisecond

const sidewaysHint = why.SidewaysMessage + ". " + why.SidewaysRemedy

// sidewaysWatch finds out whether a base can move sideways. Player does not say.
type sidewaysWatch struct {
	shown     chan struct{} // closed at the first reading with a sideways velocity
	hasShown  atomic.Bool
	hasWaited atomic.Bool
}

func (w *sidewaysWatch) observe(state *iface.Position2DData) {
	if math.Abs(state.Vel.Py) > 0 && !w.hasShown.Swap(true) {
		close(w.shown)
	}
}

// isShown reports whether the base has ever moved sideways. The first call waits for that, within its command's ttl.
func (w *sidewaysWatch) isShown(ctx context.Context) bool {
	if !w.hasWaited.Swap(true) {
		deadline, _ := ctx.Deadline()
		select {
		case <-w.shown:
		case <-time.After(min(sidewaysTime, time.Until(deadline)/2)):
		case <-ctx.Done():
		}
	}
	return w.hasShown.Load()
}

package sendqueue

import (
	"testing"
	"time"
)

func TestCommandLimitGrowsSlowlyJustAfterAQueue(t *testing.T) {
	const ms = time.Millisecond
	limit := commandLimit{bytes: 4000, until: time.Hour}
	limit.confirm(mark{inFlight: 4000, limit: 4000}, 200*ms, 150*ms, 0)
	fitted := limit.bytes

	// Most of these bytes have arrived, but their receipts are late.
	overstated := mark{inFlight: 2 * fitted, limit: fitted}
	limit.confirm(overstated, 50*ms, 0, 300*ms)
	if limit.bytes <= fitted || limit.bytes > fitted*5/4 {
		t.Errorf("the limit has grown from %d to %d bytes just after a queue", fitted, limit.bytes)
	}
	limit.confirm(overstated, 50*ms, 0, time.Second)
	if limit.bytes < 2*fitted {
		t.Errorf("the limit has grown only from %d to %d bytes long after a queue", fitted, limit.bytes)
	}
}

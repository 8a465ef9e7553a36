//go:build unix

package brokertest

import (
	"context"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/sim/simtest"
)

// NewTwins starts a pair that reads a wandering robot.
func NewTwins(t *testing.T, witness bool) *rig.Pair {
	t.Helper()
	return NewTwinsWith(t, witness, simtest.Wander(rig.Of(t), 5, "r0")[0], "", "")
}

// NewTwinsWith starts a pair that reads r0 at an address. It appends tables to the
// configurations of the sides and of the witness.
func NewTwinsWith(t testing.TB, witness bool, robot, sideTables, witnessTables string) *rig.Pair {
	t.Helper()
	return rig.Of(t).Pair(rig.PairConfig{Text: sideTables + rig.PlayerTable(robot, "r0"), HasWitness: witness, WitnessText: witnessTables})
}

// Program is what a program is told, which is checked.
type Program struct {
	T      *testing.T
	C      *callboard.Client
	Source string
	Last   uint64
	Newest float64
	url    string                        // of the broker that it hangs on
	Told   int                           // of the robot
	Each   func(*callboard.Notification) // nil: nothing more is checked
}

// More waits for so many notifications.
func (h *Program) More(ctx context.Context, count int) {
	h.T.Helper()
	for count > 0 {
		if h.next(ctx) {
			count--
		}
	}
}

// At waits until the program hangs on a broker, for a time. It reports whether it
// does.
func (h *Program) At(ctx context.Context, url string, within time.Duration) bool {
	h.T.Helper()
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for h.url != url {
		select {
		case e, ok := <-h.C.Events():
			h.take(e, ok)
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// next takes the next event. It reports whether that is a notification.
func (h *Program) next(ctx context.Context) bool {
	h.T.Helper()
	select {
	case e, ok := <-h.C.Events():
		return h.take(e, ok)
	case <-ctx.Done():
		h.T.Fatalf("after %d notifications, at %s, nothing comes any more", h.Last, h.url)
		return false
	}
}

// take checks an event. It reports whether that is a notification.
func (h *Program) take(e callboard.Event, ok bool) bool {
	h.T.Helper()
	if !ok {
		h.T.Fatalf("the client ended: %v", h.C.Err())
	}
	switch e := e.(type) {
	case *callboard.Notification:
		if h.Source == "" {
			h.Source = e.Source
		}
		if e.Source != h.Source || e.Seq != h.Last+1+e.Skipped {
			h.T.Fatalf("%s %d (skipped %d) after %s %d", e.Source, e.Seq, e.Skipped, h.Source, h.Last)
		}
		if s := e.Subscriptions[0].State; len(e.Subscriptions) == 1 && s != nil && !*s && e.Time <= h.Newest {
			h.Last = e.Seq // a state ends with the robot's session: it has the reading that it began with
			h.Told++
			return false
		}
		if e.Time <= h.Newest {
			h.T.Fatalf("the reading of %v after that of %v", e.Time, h.Newest)
		}
		h.Last, h.Newest = e.Seq, e.Time
		if h.Each != nil {
			h.Each(e)
		}
		return true
	case *callboard.Attached:
		h.url = e.URL
	case *callboard.Robot: // the session with it begins anew
		h.Told++
	case *callboard.Gap, *callboard.Fault, *callboard.Failure:
		h.T.Fatalf("unexpected %T %+v", e, e)
	}
	return false
}

package robots

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestSessionsWaitForTurnsOnlyWhileTheyAreLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := &turns{grants: make(chan struct{})}
		var taken atomic.Int64
		session := func(isLate bool) {
			var own turn
			own.isLate.Store(isLate)
			for range 100 {
				all.takeReading(&own, 2)
				taken.Add(1)
			}
		}
		expect := func(want int64) {
			t.Helper()
			synctest.Wait()
			if got := taken.Swap(0); got != want {
				t.Errorf("%d readings were taken, want %d", got, want)
			}
		}
		go session(true)
		expect(2*readingsPerTurn - 1)
		go session(false)
		expect(100)
		ctx, stop := context.WithCancel(t.Context())
		go all.run(ctx)
		expect(100 - 2*readingsPerTurn + 1)
		stop()
		go session(true) // a broker that stops must not leave it waiting
		expect(100)
	})
}

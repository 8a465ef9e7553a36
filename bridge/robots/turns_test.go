package robots

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestSessionsWaitForTurnsOnlyWhileTheBrokerIsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := &turns{grants: make(chan struct{})}
		var taken atomic.Int64
		session := func() {
			var count uint
			for range 100 {
				all.takeReading(&count)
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
		go session()
		expect(100)
		all.isOn.Store(true)
		go session()
		expect(readingsPerTurn - 1)
		ctx, stop := context.WithCancel(t.Context())
		go all.run(ctx)
		expect(100 - readingsPerTurn + 1)
		stop()
		go session() // a broker that stops must not leave it waiting
		expect(100)
	})
}

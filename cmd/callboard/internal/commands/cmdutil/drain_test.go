package cmdutil

import (
	"context"
	"os"
	"testing"
	"testing/synctest"
)

func TestASecondSignalEndsOnlyTheDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var env Env
		signals := make(chan os.Signal, 1)
		env.Interrupt(func() {}, signals) // there is no drain
		work, cancel := context.WithCancel(t.Context())
		ctx, end := env.AllowDrain(work)
		defer end()
		go env.Interrupt(cancel, signals)
		synctest.Wait()
		if work.Err() == nil || ctx.Err() != nil {
			t.Fatalf("after one signal, the work has ended with %v, and the drain with %v", work.Err(), ctx.Err())
		}
		signals <- os.Interrupt
		synctest.Wait()
		if ctx.Err() == nil || len(signals) > 0 {
			t.Errorf("the drain ended with %v, and %d signals are left to end the process", ctx.Err(), len(signals))
		}
	})
}

// The work of record --duration ends by itself.
func TestTheFirstSignalEndsADrainThatHasBegun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var env Env
		work, cancel := context.WithCancel(t.Context())
		ctx, end := env.AllowDrain(work)
		defer end()
		cancel()
		go env.Interrupt(cancel, nil)
		synctest.Wait()
		if ctx.Err() == nil {
			t.Error("the drain continues")
		}
	})
}

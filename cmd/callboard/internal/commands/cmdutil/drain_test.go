package cmdutil

import (
	"os"
	"testing"
)

func TestASecondSignalEndsOnlyTheDrain(t *testing.T) {
	var env Env
	signals := make(chan os.Signal, 1)
	env.AwaitDrain(signals) // there is none
	ctx, end := env.AllowDrain()
	defer end()
	signals <- os.Interrupt
	env.AwaitDrain(signals)
	if ctx.Err() == nil || len(signals) > 0 {
		t.Errorf("the drain ended with %v, and %d signals are left to end the process", ctx.Err(), len(signals))
	}
}

package cmdutil

import (
	"context"
	"os"
)

// drain is work that continues after the first Ctrl-C, and has a time limit of its own.
type drain struct {
	done <-chan struct{}
	end  context.CancelFunc
}

// AllowDrain exempts such work from the time limit for stopping, until end is called.
// A second Ctrl-C then ends ctx instead of the process.
func (env *Env) AllowDrain() (ctx context.Context, end context.CancelFunc) {
	ctx, end = context.WithCancel(context.Background())
	env.drain.Store(&drain{done: ctx.Done(), end: end})
	return ctx, end
}

// AwaitDrain follows the first signal. It returns when the work has ended, or another signal has ended it.
func (env *Env) AwaitDrain(signals <-chan os.Signal) {
	d := env.drain.Load()
	if d == nil {
		return
	}
	select {
	case <-d.done:
	case <-signals:
		d.end()
	}
}

package cmdutil

import (
	"context"
	"os"
)

// drain is work that follows a command's main work, and has a time limit of its own.
type drain struct {
	begun <-chan struct{}
	done  <-chan struct{}
	end   context.CancelFunc
}

// AllowDrain exempts a drain from the time limit for stopping, until end is called. The drain begins
// when work ends. A Ctrl-C during it ends ctx instead of the process.
func (env *Env) AllowDrain(work context.Context) (ctx context.Context, end context.CancelFunc) {
	ctx, end = context.WithCancel(context.Background())
	env.drain.Store(&drain{begun: work.Done(), done: ctx.Done(), end: end})
	return ctx, end
}

// Interrupt follows the first signal. It calls cancel, and returns when the drain has ended, if there
// is one. The signal ends a drain that has already begun, and otherwise the next signal does.
func (env *Env) Interrupt(cancel context.CancelFunc, signals <-chan os.Signal) {
	if d := env.drain.Load(); d != nil && d.hasBegun() {
		d.end()
	}
	cancel()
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

func (d *drain) hasBegun() bool {
	select {
	case <-d.begun:
		return true
	default:
		return false
	}
}

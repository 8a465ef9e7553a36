// Package procgroup ends a command together with its descendants.
package procgroup

import (
	"context"
	"errors"
	"os/exec"
)

// Run runs cmd, which must come from exec.CommandContext(ctx, …) and have a WaitDelay.
//
// When ctx ends, the group is asked to terminate. It is killed once the command has exited
// and its output is closed, or after WaitDelay. A command that finishes by itself may
// leave background processes, provided that they do not hold its output open.
func Run(ctx context.Context, cmd *exec.Cmd) error {
	cmd.Cancel = nil // the whole group is signalled instead
	group, err := Start(cmd)
	if err != nil {
		return err
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	select {
	case err = <-exited:
	case <-ctx.Done():
		group.terminate()
		err = <-exited
	}
	if ctx.Err() != nil || errors.Is(err, exec.ErrWaitDelay) {
		group.Kill()
	} else {
		group.release()
	}
	return err
}

package lockstep

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
)

// RunLive runs a controller against the live broker at url, and kills its process group when
// it exits or ctx ends. It returns nil for status 0, and otherwise a *Failure, the error of
// ctx, or the reason why the process could not start.
func RunLive(ctx context.Context, command, url string, output io.Writer) error {
	seed := cmp.Or(os.Getenv("CALLBOARD_SEED"), "1") // a controller that was written for a run may need one
	p, err := startProcess(command, output, nil, "CALLBOARD_URL="+url, "CALLBOARD_SEED="+seed)
	if err != nil {
		return fmt.Errorf("starting the controller: %w", err)
	}
	select {
	case <-p.exited:
	case <-ctx.Done():
	}
	stderr := p.stop()
	if ctx.Err() != nil || p.cmd.ProcessState.Success() {
		return ctx.Err()
	}
	return &Failure{Message: "the controller " + ending(p.cmd.ProcessState), Stderr: stderr}
}

package recordingcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"time"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/procgroup"
	"callboard/internal/safetext"
)

// commandStopTime is how long the command may take to exit once it is asked to.
const commandStopTime = 2 * time.Second

// recordedCommand is the COMMAND of record, with its arguments.
type recordedCommand []string

func (c recordedCommand) check() error {
	if len(c) == 0 {
		return nil
	}
	if _, err := exec.LookPath(c[0]); err != nil {
		return cmdutil.Usagef("cannot run the command %q: %v", c[0], errors.Unwrap(err))
	}
	return nil
}

// runDuring calls record, runs the command once started is closed, and ends each with the other.
// If ctx ends first, the recording includes the command's end.
func (c recordedCommand) runDuring(ctx context.Context, env *cmdutil.Env, started <-chan struct{}, record func(context.Context) error) (recordErr, commandErr error) {
	recording, endRecording := context.WithCancel(context.WithoutCancel(ctx))
	running, endCommand := context.WithCancel(ctx)
	exited := make(chan error, 1)
	go func() {
		defer endRecording()
		exited <- c.run(running, env, started)
	}()
	recordErr = record(recording)
	endCommand()
	return recordErr, <-exited
}

func (c recordedCommand) run(ctx context.Context, env *cmdutil.Env, started <-chan struct{}) error {
	select {
	case <-started:
	case <-ctx.Done():
		return errors.New("the command was not started")
	}
	cmd := exec.CommandContext(ctx, c[0], c[1:]...)
	cmd.Stdout = ownOutput(env.Stdout)
	cmd.Stderr = ownOutput(env.Stderr)
	cmd.WaitDelay = commandStopTime
	err := procgroup.Run(ctx, cmd)
	if err == nil || ctx.Err() != nil || errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	return fmt.Errorf("%s has failed: %w", c[0], err)
}

// ownOutput returns the file behind an output, so that the command sees a terminal as one.
func ownOutput(w io.Writer) io.Writer {
	w = safetext.Raw(w)
	if output, isFile := w.(cmdutil.Output); isFile {
		return output.File
	}
	return w
}

package recordingcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"time"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/procgroup"
	"callboard/internal/safetext"
)

// commandStopTime is how long the command may take to exit once it is asked to.
const commandStopTime = 3 * time.Second

// recordedCommand is the COMMAND of record.
type recordedCommand struct {
	words     []string // none: there is no command
	brokerURL string   // of the broker that is recorded, if one is
}

func (c recordedCommand) check() error {
	if len(c.words) == 0 {
		return nil
	}
	_, err := exec.LookPath(c.words[0])
	if err == nil {
		return nil
	}
	advice := ""
	if strings.Contains(c.words[0], " ") {
		advice = "; leave out the quotation marks, or put sh -c before them"
	}
	return cmdutil.Usagef("cannot run the command %q: %v%s", c.words[0], errors.Unwrap(err), advice)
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
	cmd := exec.Command(c.words[0], c.words[1:]...)
	if c.brokerURL != "" {
		cmd.Env = append(cmd.Environ(), "CALLBOARD_URL="+c.brokerURL)
	}
	cmd.Stdout = ownOutput(env.Stdout)
	cmd.Stderr = ownOutput(env.Stderr)
	cmd.WaitDelay = time.Second // a background child may hold the pipes open
	group, err := procgroup.Start(cmd)
	if err != nil {
		return fmt.Errorf("%s has not started: %w", c.words[0], err)
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	select {
	case err = <-exited:
		group.Kill() // or a child could drive on unrecorded
	case <-ctx.Done():
		return c.interrupt(group, exited)
	}
	if err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	return fmt.Errorf("%s has failed: %w", c.words[0], err)
}

// interrupt ends the command as Ctrl-C would, so that it can stop its robots.
func (c recordedCommand) interrupt(group *procgroup.Group, exited <-chan error) error {
	group.Interrupt()
	select {
	case <-exited:
		group.Kill()
		return nil
	case <-time.After(commandStopTime):
		group.Kill()
		<-exited
		return fmt.Errorf("%s was killed, because it had not exited %v after an interrupt", c.words[0], commandStopTime)
	}
}

// ownOutput returns the file behind an output, so that the command sees a terminal as one.
func ownOutput(w io.Writer) io.Writer {
	w = safetext.Raw(w)
	if output, isFile := w.(cmdutil.Output); isFile {
		return output.File
	}
	return w
}

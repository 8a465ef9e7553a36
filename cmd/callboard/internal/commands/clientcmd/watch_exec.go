package clientcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/procgroup"
	"callboard/internal/safetext"
)

// execBacklog is the number of waiting notifications at which watch warns of a slow command.
const execBacklog = 100

// execution is the state of watch --exec.
type execution struct {
	line         string // for the shell
	runs, failed int
	slow         bool // the backlog has been reported
}

// err reports the commands that failed. x may be nil.
func (x *execution) err() error {
	if x == nil || x.failed == 0 {
		return nil
	}
	return fmt.Errorf("the command failed for %d of %s", x.failed, phrase.Plural(x.runs, "notification"))
}

// execute handles a batch of events in order. It reports whether the command has run for all
// its notifications, which lets the client acknowledge them.
func (w *watcher) execute(ctx context.Context, events []callboard.Event, end context.CancelCauseFunc) bool {
	waiting := notificationsIn(events)
	if waiting >= execBacklog && !w.exec.slow {
		w.exec.slow = true
		w.note("%d notifications are waiting for the command; --trigger rising or --min-interval sends fewer", waiting)
	}
	for _, event := range events {
		n, ok := event.(*callboard.Notification)
		if !ok {
			w.handle(event, end)
			continue
		}
		if ctx.Err() != nil || !w.runCommand(ctx, n, end) {
			if !errors.Is(context.Cause(ctx), errEnough) {
				w.note("stopping with at least %s unhandled", phrase.Plural(waiting, "notification"))
			}
			return false
		}
		waiting--
		if w.printed++; w.printed == w.most {
			end(errEnough)
		}
	}
	return true
}

func notificationsIn(events []callboard.Event) (n int) {
	for _, event := range events {
		if _, ok := event.(*callboard.Notification); ok {
			n++
		}
	}
	return n
}

// runCommand reports whether the command ran to its end, with any exit status.
func (w *watcher) runCommand(ctx context.Context, n *callboard.Notification, end context.CancelCauseFunc) bool {
	fail := func(err error) bool {
		w.failure = err
		end(err)
		return false
	}
	w.noteTrial(n)
	if w.out.JSON {
		if err := w.out.Print(n); err != nil {
			return fail(fmt.Errorf("writing to stdout: %w", err))
		}
	}
	stdout := &checkedWriter{to: w.env.Stdout}
	if !w.env.Terminal(w.env.Stdout) {
		stdout.to = safetext.Raw(w.env.Stdout) // the output may be binary
	}
	cmd := procgroup.Shell(ctx, w.exec.line)
	cmd.Stdin = bytes.NewReader(slices.Concat(n.Raw, []byte("\n")))
	cmd.Stdout, cmd.Stderr = stdout, w.env.Stderr
	cmd.Env = append(os.Environ(), "CALLBOARD_ROBOT="+n.Robot)
	cmd.WaitDelay = cmdutil.WorkDelay
	err := procgroup.Run(ctx, cmd)
	switch robot := safetext.Line(n.Robot); {
	case stdout.err != nil:
		return fail(fmt.Errorf("writing to stdout: %w", stdout.err))
	case err != nil && ctx.Err() != nil:
		w.note("the command for %s was interrupted", robot)
		return false
	case w.exec.runs == 0 && notRunnable(err):
		return fail(fmt.Errorf("cannot run the command: %w", err))
	case errors.Is(err, exec.ErrWaitDelay):
		w.exec.failed++
		w.note("the command for %s left a background process, which was killed; redirect its output to keep it", robot)
	case err != nil:
		w.exec.failed++
		w.note("the command for %s failed: %v", robot, err)
	}
	w.exec.runs++
	return true
}

// notRunnable reports whether a shell could not find or execute its command.
func notRunnable(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	return ok && (exit.ExitCode() == 126 || exit.ExitCode() == 127)
}

// checkedWriter keeps a write error, which exec.Cmd hides when the command fails too.
type checkedWriter struct {
	to  io.Writer
	err error
}

func (c *checkedWriter) Write(b []byte) (n int, err error) {
	n, c.err = c.to.Write(b)
	return n, c.err
}

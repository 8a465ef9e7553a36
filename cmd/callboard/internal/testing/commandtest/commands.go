//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"callboard/bridge/rigtest"
	"callboard/cmd/callboard/internal/cmdutil"
	"callboard/cmd/callboard/internal/program"
)

// runningCommand is a callboard command: a real process, or a simulated one.
type runningCommand interface {
	Signal(os.Signal) error
	Wait() error
}

type realCommand struct{ *exec.Cmd }

func (c realCommand) Signal(s os.Signal) error { return c.Process.Signal(s) }

type exitStatusError int

func (e exitStatusError) Error() string { return fmt.Sprint("exit status ", int(e)) }

func (e exitStatusError) ExitCode() int { return int(e) }

// awaitExit returns a command's exit status, or -1 if it was killed.
func awaitExit(c runningCommand) int {
	err := c.Wait()
	if err == nil {
		return 0
	}
	var exited interface{ ExitCode() int }
	if errors.As(err, &exited) {
		return exited.ExitCode()
	}
	return -1
}

func pidOf(c runningCommand) int { return c.(realCommand).Process.Pid }

// start runs a command until the test ends. In simulated time, it cannot be demo, run
// or view, which open real sockets.
func (r *reloadRig) start(args ...string) (runningCommand, *lineLog) {
	return r.startWithData("", args...)
}

// startWithData is start for a command whose data directory matters after a kill.
func (r *reloadRig) startWithData(data string, args ...string) (runningCommand, *lineLog) {
	log := r.newLog(strings.Join(args, " "))
	return r.spawn(data, "", log, args), log
}

// finish runs a command to its end, and returns its output whether or not it failed.
func (r *reloadRig) finish(args ...string) []byte {
	output := &lineLog{t: r.T}
	_ = r.spawn("", "", output, args).Wait()
	return output.text
}

// succeed runs a command that must exit with status 0, and returns its output.
func (r *reloadRig) succeed(args ...string) string {
	r.Helper()
	command, output := r.start(args...)
	r.must(command.Wait())
	return string(output.text)
}

func (r *reloadRig) spawn(data, input string, output io.Writer, args []string) runningCommand {
	rig := rigtest.Of(r)
	if !rig.IsSimulated() {
		return r.spawnReal(input, output, args)
	}
	args = r.resolveFiles(args)
	return rig.Spawn(data, func(ctx context.Context, host *rigtest.Process) error {
		env := &cmdutil.Env{
			Name:   "callboard",
			Stdin:  strings.NewReader(input),
			Stdout: output,
			Stderr: output,
			Getenv: func(string) string { return "" },
			Host:   host,
		}
		if status := program.Run(ctx, env, args); status != cmdutil.ExitOK {
			return exitStatusError(status)
		}
		return nil
	})
}

// resolveFiles completes the names of existing files, because a simulated process has no working directory.
func (r *reloadRig) resolveFiles(args []string) []string {
	args = slices.Clone(args)
	for i, arg := range args {
		path := filepath.Join(r.dir, arg)
		if _, err := os.Stat(path); err == nil && filepath.Ext(arg) != "" {
			args[i] = path
		}
	}
	return args
}

func (r *reloadRig) spawnReal(input string, output io.Writer, args []string) runningCommand {
	command := exec.Command("callboard", args...)
	command.Dir = r.dir
	command.Stdin = strings.NewReader(input)
	command.Stdout = output
	command.Stderr = output
	command.Env = append(os.Environ(), "TMPDIR="+r.TempDir()) // a killed viewer leaves its data behind
	r.must(command.Start())
	r.Cleanup(func() {
		_ = command.Process.Kill()
		_ = command.Wait()
	})
	return realCommand{command}
}

// Package program is the callboard command: it lists the subcommands, and handles signals.
package program

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"syscall"
	"time"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/safetext"
)

// stopTime is how long a command may take to stop once it is asked to.
const stopTime = 5 * time.Second

// Execute runs the binary until its command ends, and returns the exit status.
// page is the web UI. It is passed in so that tests need not link its bundler.
func Execute(page fs.FS) int {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // cmdutil.ErrUnread tells of it
	hangup := make(chan os.Signal, 1)                       // apart from signals, where a second one forces the end
	if !signal.Ignored(syscall.SIGHUP) {                    // nohup
		signal.Notify(hangup, syscall.SIGHUP)
	}
	env := &cmdutil.Env{Name: os.Args[0], Stdin: os.Stdin, Stdout: safetext.Guard(cmdutil.Output{File: os.Stdout}), Stderr: safetext.Guard(os.Stderr), Getenv: os.Getenv, Page: page}
	go func() {
		select {
		case <-signals:
		case <-hangup:
			if env.Reloads.Load() {
				<-signals
			}
		}
		env.Interrupt(cancel, signals)
		stopped(env, signals)
		os.Exit(cmdutil.ExitFailed)
	}()
	return Run(ctx, env, os.Args[1:])
}

// stopped returns when a command that was asked to stop has had its time: that
// is at once where it only reads, and holds nothing that is to be put in order.
func stopped(env *cmdutil.Env, signals <-chan os.Signal) {
	late := time.After(stopTime)
	look := time.NewTicker(10 * time.Millisecond)
	defer look.Stop()
	for {
		select {
		case <-signals: // a second one
			return
		case <-late:
			fmt.Fprintln(os.Stderr, "callboard: shutdown timed out")
			return
		case <-look.C:
			if env.Reading.Load() {
				fmt.Fprintln(os.Stderr, "callboard: interrupted")
				return
			}
		}
	}
}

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

// repeatTime is how soon after a signal another one only repeats it. timeout(1), for example,
// signals its command and then its whole process group.
const repeatTime = 250 * time.Millisecond

// Execute runs the binary until its command ends, and returns the exit status.
// page is the web UI. It is passed in so that tests need not link its bundler.
func Execute(page fs.FS) int {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	received := make(chan os.Signal, 2)
	signal.Notify(received, os.Interrupt, syscall.SIGTERM)
	signals := make(chan os.Signal, 2)
	go dropRepeats(received, signals)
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

// dropRepeats passes on the signals that do not repeat an earlier one, until received is closed.
func dropRepeats(received <-chan os.Signal, distinct chan<- os.Signal) {
	var passedAt time.Time
	for s := range received {
		if time.Since(passedAt) >= repeatTime {
			distinct <- s
			passedAt = time.Now()
		}
	}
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

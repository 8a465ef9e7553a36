package callboard

import (
	"context"
	"fmt"
	"os"
	ossignal "os/signal"
	"slices"

	"callboard/subscribe/protocol"
)

// interruptedStatus is the exit status that a shell reports after Ctrl-C.
const interruptedStatus = 130

// Main runs a whole program. It dials, calls program, and closes the client:
//
//	func main() { callboard.Main(callboard.Config{}, patrol) }
//
// Ctrl-C cancels ctx, and the process exits quietly with status 130 once program has returned. A second
// Ctrl-C kills it. The error ended is no failure. Any other is printed, and the process exits with status 1.
func Main(config Config, program func(ctx context.Context, c *Client) error) {
	ctx, stop := ossignal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	context.AfterFunc(ctx, stop)
	c, err := Dial(ctx, config)
	if err == nil {
		err = program(ctx, c)
		c.Close()
	}
	if ctx.Err() != nil {
		os.Exit(interruptedStatus)
	}
	if isOnlyEnded(err) {
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// isOnlyEnded reports whether an error wraps ended, and no other error.
func isOnlyEnded(err error) bool {
	switch e := err.(type) {
	case *Error:
		return e.Code == protocol.CodeEnded
	case interface{ Unwrap() error }:
		return isOnlyEnded(e.Unwrap())
	case interface{ Unwrap() []error }:
		return !slices.ContainsFunc(e.Unwrap(), func(one error) bool { return !isOnlyEnded(one) })
	}
	return false
}

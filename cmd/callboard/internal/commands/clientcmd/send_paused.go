package clientcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/subscribe/protocol"
)

// goalWatch follows a goal that was accepted as paused, which would end with the connection.
type goalWatch struct {
	paused  chan error // gets nil once the broker has reported the pause
	outcome chan error // nil: it has resumed
}

func newGoalWatch() goalWatch { return goalWatch{make(chan error, 1), make(chan error, 1)} }

// handle is the client's event handler.
func (w goalWatch) handle(event callboard.Event) {
	offer := func(to chan error, err error) {
		select {
		case to <- err:
		default:
		}
	}
	switch e := event.(type) {
	case *callboard.Detached:
		offer(w.outcome, errors.New("the connection was lost, which cancels a paused goal"))
	case *callboard.Goal:
		switch e.State {
		case protocol.GoalPaused:
			offer(w.paused, nil)
		case protocol.GoalResumed:
			offer(w.outcome, nil)
		default:
			offer(w.outcome, errors.New(e.Text()))
		}
	}
}

// awaitResume returns nil once the goal has resumed.
func awaitResume(ctx context.Context, env *cmdutil.Env, w goalWatch) error {
	fmt.Fprintln(env.Stderr, "waiting for the goal to resume; interrupt to cancel it")
	timeout := time.After(cmdclient.AnswerTime)
	why := "the broker has not reported the pause"
	for {
		select {
		case <-w.paused:
			timeout = time.After(time.Minute + cmdclient.AnswerTime) // the robot's broker gives up after a minute
			why = "the robot's broker has not reported the end of the pause"
		case err := <-w.outcome:
			if err == nil {
				fmt.Fprintln(env.Stderr, "the goal has resumed")
			}
			return err
		case <-timeout:
			return errors.New(why + "; the goal may still run, so send stop to cancel it")
		case <-ctx.Done():
			return errors.New("interrupted, which cancels a paused goal")
		}
	}
}

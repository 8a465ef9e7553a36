package clientcmd

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/subscribe/protocol"
)

// oldBrokerInFlight is below the 64 pending commands that a broker accepts from one client.
const oldBrokerInFlight = 48

// commandOrSubstitute sends a command. At a broker that knows neither holds nor patterns, it
// expands the pattern itself, and stops the robots that it cannot hold.
func commandOrSubstitute(ctx context.Context, client *callboard.Client, command callboard.Command) (json.RawMessage, error) {
	result, err := commandInTime(ctx, client, command)
	switch {
	case !errors.Is(err, callboard.ErrOldBroker):
		return result, err
	case command.HasPattern():
		return expandPattern(ctx, client, command)
	case command.Name == protocol.CommandRelease:
		return json.Marshal(protocol.HoldResult{Warnings: []string{"its broker is too old to hold robots, so there was no hold to release"}})
	}
	command.Name = "stop"
	outcome := "it was stopped instead, and the next command can move it"
	if _, err := commandInTime(ctx, client, command); err != nil {
		outcome = "a stop was sent instead, and failed: " + err.Error()
	}
	return nil, &callboard.Error{Code: protocol.Conflict, Message: command.Robot + " is not held: its broker is too old to hold robots and needs an upgrade; " + outcome}
}

// expandPattern returns a protocol.PatternResult.
func expandPattern(ctx context.Context, client *callboard.Client, command callboard.Command) (json.RawMessage, error) {
	type robot struct {
		Robot, State       string
		Published, Refused bool
	}
	robots, err := listInTime[robot](ctx, client, "robots")
	if err != nil {
		return nil, err
	}
	robots = slices.DeleteFunc(robots, func(r robot) bool { return r.Published || r.Refused || !command.Matches(r.Robot) })
	slices.SortStableFunc(robots, func(a, b robot) int { return strings.Compare(b.State, a.State) }) // "up" first: "away" is slow
	all := protocol.PatternResult{Robots: make([]protocol.RobotResult, len(robots))}
	room := make(chan struct{}, oldBrokerInFlight)
	var sending sync.WaitGroup
	for i, r := range robots {
		room <- struct{}{}
		sending.Go(func() {
			one := command
			one.Robot = r.Robot
			result, err := commandOrSubstitute(ctx, client, one)
			if refusal := (*callboard.Error)(nil); errors.As(err, &refusal) {
				err = &protocol.Problem{Code: refusal.Code, Message: refusal.Message}
			}
			all.Robots[i] = protocol.NewRobotResult(r.Robot, result, err)
			<-room
		})
	}
	sending.Wait()
	brokers, err := listInTime[struct{ ID, Error string }](ctx, client, "brokers")
	if err != nil {
		return nil, err
	}
	for _, b := range brokers {
		if b.Error != "" {
			all.Unreachable = append(all.Unreachable, b.ID)
		}
	}
	if len(all.Robots)+len(all.Unreachable) == 0 {
		return nil, protocol.NoMatch(command.Robot)
	}
	return json.Marshal(all)
}

func listInTime[T any](ctx context.Context, client *callboard.Client, what string) (all []T, err error) {
	ctx, cancel := context.WithTimeout(ctx, cmdclient.AnswerTime)
	defer cancel()
	text, err := client.List(ctx, what)
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	return all, err
}

package cmdclient

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/internal/sorting"
	"callboard/subscribe"
)

// ListRobots returns the robots of the network that the client's token allows. A partial list comes with an error.
func ListRobots(ctx context.Context, client *callboard.Client) (robots []node.Robot, err error) {
	ctx, cancel := context.WithTimeout(ctx, AnswerTime)
	defer cancel()
	list, unlisted, err := client.ListPartial(ctx, "robots")
	if err == nil {
		err = json.Unmarshal(list, &robots)
	}
	if err != nil {
		return nil, fmt.Errorf("asking for the list of robots: %w", err)
	}
	if len(unlisted) > 0 {
		return robots, fmt.Errorf("asking for the list of robots: %s did not answer in time", strings.Join(unlisted, ", "))
	}
	return robots, nil
}

// RobotNames returns the sorted names of a list. A robot that two brokers list appears once.
func RobotNames(robots []node.Robot) []string {
	var names []string
	for _, r := range robots {
		names = append(names, r.Robot.Robot)
	}
	sorting.Sort(names)
	return slices.Compact(names)
}

// Covered returns the names that both a subscription's patterns and those of its token select.
// No patterns select all.
func Covered(names, patterns, allowed []string) (covered []string) {
	for _, name := range names {
		if subscribe.MatchesAny(patterns, name) && subscribe.MatchesAny(allowed, name) {
			covered = append(covered, name)
		}
	}
	return covered
}

package commands

import (
	"context"
	"encoding/json"
	"slices"

	"callboard/bridge/attach"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/subscribe/protocol"
)

// Brokers up to release 20cc19f6 know neither holds nor patterns. Those of b60bbd7c have no orders.

// expandForOldBroker sends a command for a pattern to each of a broker's matching robots.
func (rt *Router) expandForOldBroker(ctx context.Context, to overlay.BrokerID, grant attach.Grant, e *envelope) (part patternPart, err error) {
	body, err := rt.Network.Ask(ctx, to, "", peers.Scope{List: "robots", Robots: grant.Robots, Token: grant.Token})
	if err != nil {
		return part, err
	}
	var listed []struct {
		Robot, Broker                   string
		Published, Refused, Unreachable bool
	}
	if err := json.Unmarshal(body, &listed); err != nil {
		return part, err
	}
	var names []string
	for _, r := range listed {
		if r.Unreachable {
			part.Unreachable = append(part.Unreachable, r.Broker)
		} else if !r.Published && !r.Refused && e.Matches(r.Robot) {
			names = append(names, r.Robot)
		}
	}
	part.Robots = e.forEach(names, peers.MaxAnswering/2, func(one *envelope) (any, error) {
		if one.Name == "stop" {
			return rt.forwardCommand(ctx, to, grant, one)
		}
		return rt.substituteForHold(ctx, to, grant, *one)
	})
	return part, nil
}

// substituteForHold answers a hold, take or release for a robot of such a broker. It stops
// the robot in place of the first two.
func (rt *Router) substituteForHold(ctx context.Context, to overlay.BrokerID, grant attach.Grant, e envelope) (any, error) {
	if e.Name == protocol.CommandRelease {
		return protocol.HoldResult{Warnings: []string{"its broker is too old to hold robots, so there was no hold to release"}}, nil
	}
	e.Name = "stop"
	e.Sender.Lease = 0
	outcome := "it was stopped instead, and the next command can move it"
	if _, err := rt.forwardCommand(ctx, to, grant, &e); err != nil {
		outcome = "a stop was sent instead, and failed: " + protocol.ProblemOf(err).Message
	}
	return nil, &protocol.Problem{Code: protocol.Conflict, Message: e.Robot + " is not held: its broker is too old to hold robots and needs an upgrade; " + outcome}
}

// warnOfOldBrokers says what a hold or release for a pattern has done at brokers without orders.
func warnOfOldBrokers(m protocol.Command, brokers []string) (warnings []string) {
	var effect string
	switch m.Name {
	case protocol.CommandHold:
		effect = "it holds only the robots that it has now, without a lock-out, and any release ends their holds"
	case protocol.CommandRelease:
		effect = "it has ended every hold of its matching robots"
	default:
		return nil
	}
	for _, id := range slices.Sorted(slices.Values(brokers)) {
		warnings = append(warnings, "broker "+id+" is of an earlier release, so "+effect+"; upgrade it")
	}
	return warnings
}

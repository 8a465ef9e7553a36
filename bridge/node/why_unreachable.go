package node

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
)

// unreachableRemedy names the unreachable broker of a robot that the message of a blind reason
// mentions, or returns "".
func unreachableRemedy(ctx context.Context, network *peers.Network, message string) string {
	if !network.IsLinked() {
		return ""
	}
	unreachable, err := network.UnreachableBrokers(ctx)
	if err != nil || len(unreachable) == 0 {
		return ""
	}
	for cause := range strings.SplitSeq(message, ": ") {
		robot, advice, _ := strings.Cut(cause, " cannot be placed")
		var holder api.BrokerID
		if network.Inspect(ctx, func(broker *overlay.Broker) { holder, _, _, _ = broker.PublishedClaim(robot) }) != nil {
			return ""
		}
		if slices.Contains(unreachable, string(holder)) {
			return fmt.Sprintf("Broker %s has %s, and is unreachable. Start or reconnect that broker.", holder, robot)
		}
		isAway := advice != ""
		if holder == "" && isAway && !network.Reads(robot) { // as after a restart, or without the registry
			return fmt.Sprintf("%s may be at an unreachable broker. Start or reconnect %s.", robot, strings.Join(unreachable, ", "))
		}
	}
	return ""
}

package node

import (
	"context"
	"encoding/json"
	"fmt"

	"callboard/bridge/attach"
	"callboard/bridge/overlay"
	"callboard/subscribe/protocol"
)

// maxSharedPlan bounds a floor plan that is sent over a link, in bytes.
const maxSharedPlan = 16 << 20

// RemotePlan returns a world's floor plan, as JSON, from another broker that reads a
// robot there which the grant covers.
func (n *Node) RemotePlan(ctx context.Context, world string, grant attach.Grant) ([]byte, bool) {
	if !n.peers.IsLinked() || world == "" {
		return nil, false
	}
	robots, err := n.wholeRobots(ctx, grant)
	if err != nil {
		return nil, false
	}
	asked := map[overlay.BrokerID]bool{n.config.Overlay.ID: true}
	for _, robot := range robots {
		broker := overlay.BrokerID(robot.value.Broker)
		if robot.value.World != world || robot.value.Unreachable || asked[broker] {
			continue
		}
		asked[broker] = true
		plan, err := n.askBroker(ctx, broker, "", question{Plan: world})
		if err == nil && json.Valid(plan) {
			return plan, true
		}
		n.log.Debug("no floor plan from another broker", "broker", broker, "world", world, "error", err)
	}
	return nil, false
}

// answerPlan returns this broker's floor plan of a world.
func (n *Node) answerPlan(world string) ([]byte, error) {
	plan, found := n.robots.Plan(world)
	if n.config.Plan != nil {
		if configured, ok := n.config.Plan(world); ok {
			plan = configured
			found = true
		}
	}
	if !found {
		return nil, &protocol.Problem{Code: protocol.NotFound, Message: "no floor plan of this world"}
	}
	if len(plan) > maxSharedPlan {
		return nil, fmt.Errorf("the floor plan has %d bytes; expected at most %d", len(plan), maxSharedPlan)
	}
	return plan, nil
}

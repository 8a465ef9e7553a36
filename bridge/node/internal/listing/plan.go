package listing

import (
	"context"
	"encoding/json"
	"fmt"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

type planQuestion struct {
	Plan string `json:"plan"` // a world
	peers.Scope
}

// maxSharedPlan bounds a floor plan that is sent over a link, in bytes.
const maxSharedPlan = 16 << 20

// RemotePlan returns a world's floor plan, as JSON, from another broker that reads a
// robot there which the grant covers.
func (l *Lists) RemotePlan(ctx context.Context, world string, grant clientapi.Grant) ([]byte, bool) {
	if !l.Network.IsLinked() || world == "" {
		return nil, false
	}
	robots, _, err := l.wholeRobots(ctx, grant)
	if err != nil {
		return nil, false
	}
	asked := map[api.BrokerID]bool{l.Network.ID: true}
	for _, robot := range robots {
		broker := api.BrokerID(robot.value.Broker)
		if robot.value.World != world || robot.value.Unreachable || asked[broker] {
			continue
		}
		asked[broker] = true
		plan, err := l.Network.Ask(ctx, broker, "", planQuestion{Plan: world})
		if err == nil && json.Valid(plan) {
			return plan, true
		}
		l.Network.Log.Debug("no floor plan from another broker", "broker", broker, "world", world, "error", err)
	}
	return nil, false
}

// answerPlan returns this broker's floor plan of a world.
func (l *Lists) answerPlan(_ context.Context, q *planQuestion) ([]byte, error) {
	plan, found := l.Robots.Plan(q.Plan)
	if l.Plan != nil {
		if configured, ok := l.Plan(q.Plan); ok {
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

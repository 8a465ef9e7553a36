package overlay

import (
	"crypto/sha256"
	"fmt"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/selector"
)

// A subscription that compares robots depends on robots that it does not select. Its client
// therefore follows every broker that reads a position, and gets the events of all robots.

// neighboursWant finds those brokers in the registry. No subscription has its empty id.
var neighboursWant = api.Want{Needs: [][]string{{"position2d", "position3d"}}}

// hasNeighbour reports whether a subscription of the set may count the robot as a neighbour.
func (s *set) hasNeighbour(r *api.Advertisement) bool {
	return s.comparing > 0 && selector.FilterOf(&neighboursWant).MayMatch(r)
}

// PoseSubscription returns the subscription by which a broker asks the others for the poses of
// a world, from after a reading time in µs. It matches no reading.
func PoseSubscription(broker api.BrokerID, world string, after int64) *api.Subscription {
	s := &api.Subscription{
		Needs:    neighboursWant.Needs,
		Requires: []api.Requirement{{Name: "world", Texts: []string{world}}},
		Poses:    &api.PoseRequest{Broker: broker, World: world, After: after},
	}
	s.ID, s.Condition = "poses", "false"
	return s
}

// ValueSubscription is PoseSubscription with the arguments of fleet functions. It also asks the
// brokers whose robots have no position.
func ValueSubscription(broker api.BrokerID, world string, after int64, arguments string) *api.Subscription {
	s := PoseSubscription(broker, world, after)
	if arguments != "" {
		s.Needs = nil
		s.Poses.Arguments = arguments
		s.Condition += fmt.Sprintf(" // %.16x", sha256.Sum256([]byte(arguments))) // Hash does not cover Poses
	}
	return s
}

package commands

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"callboard/bridge/drive/leases"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// maxLookups bounds the robots for which a renewal goes through the registry. With more, all brokers get it.
const maxLookups = 8

// leaseQuestion is a renewal on its way to the broker of some robots.
type leaseQuestion struct {
	Renewal leases.Renewal `json:"lease"`
	Origin  clockID        `json:"origin"`
	Time    time.Duration  `json:"time"` // Renewal.At, by the clock of Origin
	peers.Scope
}

// destination is a broker, or else a robot whose broker only the registry knows.
type destination struct {
	broker api.BrokerID
	robot  string
}

// RenewLease passes a renewal to the brokers of some robots, or with a pattern to all brokers.
// It calls report with the answer of each, perhaps at the same time, and returns after the last.
func (rt *Router) RenewLease(ctx context.Context, renewal leases.Renewal, robots []string, report func([]leases.Velocity)) {
	report(rt.Robots.RenewLease(renewal))
	ctx, cancel := context.WithTimeout(ctx, peers.AnswerTime)
	defer cancel()
	q := &leaseQuestion{Renewal: renewal, Origin: rt.Clocks.own, Time: rt.Clocks.clockAt(renewal.At)}
	var asking sync.WaitGroup
	for to := range rt.findDestinations(ctx, robots) {
		asking.Go(func() {
			var velocities []leases.Velocity
			body, err := rt.Network.SendCommand(ctx, to.broker, to.robot, q)
			if err == nil && json.Unmarshal(body, &velocities) == nil { // the caller notices what no answer confirms
				report(velocities)
			}
		})
	}
	asking.Wait()
}

// findDestinations returns the other brokers that read some robots.
func (rt *Router) findDestinations(ctx context.Context, robots []string) map[destination]bool {
	remote := slices.DeleteFunc(slices.Clone(robots), rt.Network.Reads)
	if len(remote) == 0 || !rt.Network.IsLinked() {
		return nil
	}
	all := map[destination]bool{}
	err := rt.Network.InspectUrgently(ctx, func(broker *overlay.Broker) {
		unplaced := slices.DeleteFunc(remote, func(robot string) bool {
			id := broker.ReaderOf(robot)
			if id != "" {
				all[destination{broker: id}] = true
			}
			return id != ""
		})
		if len(unplaced) > maxLookups || slices.ContainsFunc(unplaced, protocol.IsPattern) {
			for _, id := range broker.Reachable() {
				all[destination{broker: id}] = true
			}
			return
		}
		for _, robot := range unplaced {
			all[destination{robot: robot}] = true
		}
	})
	if err != nil {
		return nil
	}
	return all
}

func (rt *Router) answerRenewal(ctx context.Context, q *leaseQuestion) ([]byte, error) {
	var err error
	if q.Renewal.At, err = rt.Clocks.localTime(ctx, q.Origin, q.Time, leases.Term); err != nil {
		return nil, err
	}
	return json.Marshal(rt.Robots.RenewLease(q.Renewal))
}

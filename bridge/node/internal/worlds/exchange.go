// Package worlds carries the statements by which brokers agree on the worlds of their simulators.
// The rules are in player/simulations.
package worlds

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"callboard/bridge/node/internal/peers"
	"callboard/bridge/node/poll"
	"callboard/bridge/overlay/api"
	"callboard/internal/deadline"
	"callboard/player/simulations"
)

// reviewBrokersEach is the time between two looks at the reachable brokers. A look sends nothing.
const reviewBrokersEach = 250 * time.Millisecond

// Exchange connects a broker's atlas with those of the others.
type Exchange struct {
	network *peers.Network
	atlas   *simulations.Atlas
}

type question struct {
	peers.Scope
	Simulations statementFrom `json:"simulations"`
}

type statementFrom struct {
	Broker string `json:"broker"`
	simulations.Statement
}

// New registers the question "simulations".
func New(network *peers.Network) *Exchange {
	e := &Exchange{network: network}
	peers.Handle(network, "simulations", e.answer)
	return e
}

// Attach gives the exchange its atlas, before either runs.
func (e *Exchange) Attach(atlas *simulations.Atlas) {
	e.atlas = atlas
	atlas.Join(simulations.Network{Self: string(e.network.ID), Exchange: e.ask})
}

func (e *Exchange) answer(_ context.Context, q *question) ([]byte, error) {
	return json.Marshal(e.atlas.Answer(q.Simulations.Broker, q.Simulations.Statement))
}

func (e *Exchange) ask(ctx context.Context, own simulations.Statement) (others map[string]simulations.Statement, isComplete bool) {
	brokers, err := e.network.ReachableUrgently(ctx)
	if err != nil {
		return nil, false
	}
	q := &question{Simulations: statementFrom{Broker: string(e.network.ID), Statement: own}}
	send := func(ctx context.Context, to api.BrokerID, robot string, q *question) (json.RawMessage, error) {
		return e.network.Ask(ctx, to, robot, q)
	}
	others = map[string]simulations.Statement{}
	for broker, statement := range poll.Ask[simulations.Statement](ctx, brokers, func(api.BrokerID) *question { return q }, send) {
		others[string(broker)] = statement
	}
	return others, len(others) == len(brokers)
}

// Run has the worlds reviewed whenever a broker becomes reachable, until ctx ends.
func (e *Exchange) Run(ctx context.Context) {
	var known []api.BrokerID
	for deadline.Pause(ctx, reviewBrokersEach) {
		if !e.atlas.HasSimulators() {
			continue
		}
		reachable := e.network.Reachable(ctx)
		if slices.ContainsFunc(reachable, func(id api.BrokerID) bool { return !slices.Contains(known, id) }) {
			e.atlas.Review()
		}
		known = reachable
	}
}

// Package listing describes the robots, brokers, subscriptions and floor plans of the network.
package listing

import (
	"cmp"
	"context"
	"encoding/json"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/blind"
	"callboard/bridge/robots/poses"
	"callboard/internal/sorting"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// Config is what Lists describes.
type Config struct {
	Network *peers.Network
	Robots  LocalRobots
	Matcher *subscribe.Matcher
	Skips   *Skips

	URL      string
	Coverage *Coverage
	Overlay  *api.Config

	DiskOutage func() error // nil: the broker has no disk

	Plan     func(world string) ([]byte, bool) // a configured floor plan; nil: none
	Standing func(clientapi.Grant) []protocol.HoldEntry
	Remote   func(api.ClientInfo) string // a client's network address
	Blind    func(c api.ClientInfo, subscription string) *blind.Summary
}

// LocalRobots are the robots of this broker.
type LocalRobots interface {
	List() []robots.Robot
	Plan(world string) ([]byte, bool)
	Poses() *poses.Hub
}

// Lists answers clients and other brokers.
type Lists struct {
	Config
	omissions omissions
}

// New registers the question "plan", and takes all unknown questions for lists.
func New(c Config) *Lists {
	l := &Lists{Config: c}
	peers.Handle(c.Network, "plan", l.answerPlan)
	peers.Handle(c.Network, "", func(ctx context.Context, q *peers.Scope) ([]byte, error) {
		list, err := l.listHere(ctx, q.List, clientapi.Grant{Robots: q.Robots, Token: q.Token, Queues: q.Queues})
		return protocol.AppendJSON(nil, list), err
	})
	return l
}

// AllRobots returns the robots of the network that a grant covers.
func (l *Lists) AllRobots(ctx context.Context, grant clientapi.Grant) (all []Robot, unlisted []api.BrokerID, err error) {
	list, unlisted, err := l.wholeRobots(ctx, grant)
	for _, robot := range list {
		all = append(all, robot.value)
	}
	return all, unlisted, err
}

// Elsewhere asks all brokers in reach for a list of theirs. Of those that
// do not answer failed tells.
func Elsewhere[T any](ctx context.Context, network *peers.Network, what string, grant clientapi.Grant, failed func(api.BrokerID, error)) ([]T, error) {
	if !network.IsLinked() {
		return nil, nil
	}
	var others []api.BrokerID
	if err := network.Inspect(ctx, func(broker *overlay.Broker) { others = broker.Reachable() }); err != nil {
		return nil, err
	}
	within, cancel := context.WithTimeout(ctx, peers.ListTime)
	defer cancel()
	type answer struct {
		from api.BrokerID
		list []T
		err  error
	}
	answers := make(chan answer, len(others))
	for _, id := range others {
		go func() {
			a := answer{from: id}
			var body json.RawMessage
			if body, a.err = network.Ask(within, id, "", peers.Scope{List: what, Robots: grant.Robots, Token: grant.Token, Queues: grant.Queues}); a.err == nil {
				a.err = json.Unmarshal(body, &a.list)
			}
			answers <- a
		}()
	}
	var all []answer
	for range others {
		all = append(all, <-answers)
	}
	sorting.SortFunc(all, func(a, b answer) int { return cmp.Compare(a.from, b.from) })
	var list []T
	for _, a := range all {
		if a.err != nil && failed != nil {
			failed(a.from, a.err)
		}
		list = append(list, a.list...)
	}
	return list, ctx.Err()
}

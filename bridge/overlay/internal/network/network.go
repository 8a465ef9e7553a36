// Package network moves messages between brokers. It owns links, routes, fetches and
// calls, and delivers to the other parts through the interfaces in parts.go.
package network

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/env"
	"callboard/bridge/overlay/internal/topology"
)

// Network is the broker on the way of keys: links, paths, routes, fetches and the
// frames of this step.
type Network struct {
	env.Env
	edge     Edge
	source   Source
	registry Registry
	tasks    Tasks

	topology     topology.Graph
	linksChanged bool        // since the edge last reviewed its routes
	announced    api.Instant // when this broker last flooded its link state

	named map[api.BrokerID]api.BrokerID // by neighbour, also while it is down: the registry that it is configured with

	firstExpiry api.Instant // no route expires before it
	routes      map[api.Key]*Route
	fetches     map[api.Key][]*fetch
	lastFetch   uint64
	dead        map[api.Key]api.Instant // tombstones: until when
	passed      map[api.Key]passed
	frames      map[api.BrokerID][]api.Message
	trails      map[api.BrokerID]*trail // of links that have a cost
	rerouted    bool                    // paths may have changed: questions whose broker is out of reach end with this step
	calls       calls
}

// New returns a network without links. Connect completes it.
func New(s env.Env) *Network {
	return &Network{
		Env:      s,
		topology: topology.New(s.Config.ID),
		named:    map[api.BrokerID]api.BrokerID{},
		routes:   map[api.Key]*Route{},
		fetches:  map[api.Key][]*fetch{},
		trails:   map[api.BrokerID]*trail{},
		dead:     map[api.Key]api.Instant{},
		passed:   map[api.Key]passed{},
		frames:   map[api.BrokerID][]api.Message{},
		calls:    newCalls(),
	}
}

// Connect sets the parts that receive messages.
func (b *Network) Connect(edge Edge, source Source, registry Registry, tasks Tasks) {
	b.edge, b.source, b.registry, b.tasks = edge, source, registry, tasks
}

// TakeRerouted reports whether paths may have changed since the last call.
func (b *Network) TakeRerouted() (changed bool) {
	changed, b.rerouted = b.rerouted, false
	return changed
}

// Route sends a message to another broker, or to this one.
func (b *Network) Route(to api.BrokerID, body api.RegistryMessage) {
	if to == b.Config.ID {
		b.onRegistry(to, body)
		return
	}
	b.RouteFor(b.Config.ID, to, body)
}

// RouteFor sends a message to a broker in the name of another, which an answer
// goes to.
func (b *Network) RouteFor(from, to api.BrokerID, body api.RegistryMessage) {
	b.onRouted(api.RoutedMessage{From: from, To: to, Hops: maxHops, Body: body})
}

// onRouted takes a message that is for this broker, or passes it on.
func (b *Network) onRouted(m api.RoutedMessage) {
	if m.To == b.Config.ID {
		b.onRegistry(m.From, m.Body)
		return
	}
	path := b.Path(m.To)
	if len(path) < 2 || m.Hops <= 0 {
		b.Stats.Undeliverable++
		return
	}
	b.Tell(path[1], &api.RoutedMessage{From: m.From, To: m.To, Hops: m.Hops - 1, Body: m.Body})
}

func (b *Network) onRegistry(from api.BrokerID, body api.RegistryMessage) {
	switch m := body.(type) {
	case *api.Call:
		b.onCall(from, m)
	case *api.CallAnswer:
		b.onCallAnswer(from, m)
	case *api.Register, *api.RegisterAgain, *api.Refusals, *api.Lookup, *api.Sources:
		b.registry.Take(from, body)
	case *api.Watch:
		if m.Of != "" {
			b.edge.OnAskOther(from, m)
			break
		}
		b.source.OnWatch(from, m)
	case *api.Robots:
		if m.Version == 0 && m.Of == "" {
			b.edge.OnAlive(from)
			break
		}
		b.edge.OnRobots(from, m)
	case *api.Told:
		b.edge.OnTold(m)
	case *api.Recall:
		b.source.OnRecall(from, m)
	case *api.Recalled:
		b.edge.OnRecalled(m)
	case *api.Salvaged:
		b.edge.Take(&api.ReplayMessage{Key: m.Key, Items: []api.Item{m.Item}})
	default:
		b.tasks.Take(from, body)
	}
}

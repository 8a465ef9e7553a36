// Package overlay holds the rules of a broker: who gets which notification,
// in what order, and what becomes of it while its client is slow or away. It
// is a pure state machine: an input and the time go in, outputs and records
// come out. It reads no clock, starts no goroutine, touches no socket, and
// the same inputs give the same outputs. DESIGN.md says how it is built; rule
// names (S1, L4, …) are those of the overlay's description there.
//
// Most types are aliases, documented at their declarations:
//
//	go doc callboard/bridge/overlay/api.Hello
package overlay

import (
	"maps"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/network"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/bridge/overlay/internal/registry"
	"callboard/bridge/overlay/tasks"
	"callboard/subscribe/protocol"
)

// Broker is the state machine of one broker: an edge, a source, its place in the
// network and, at one of them, the registry. It belongs to one goroutine.
type Broker struct {
	*step
	edge     *edge
	source   *source
	network  *network.Network
	registry brokersRegistry
	tasks    *tasks.Tasks
	strained api.Instant // until when nothing more can give way
}

// WindowBytes returns how many bytes may be unacknowledged at most, where an inbox holds so many.
func WindowBytes(inbox int) int { return max(1, min(api.MaxWindowBytes, inbox/2)) }

// New makes a broker that waits for Restore and Start.
func New(cfg api.Config) (*Broker, error) {
	if err := api.CompleteConfig(&cfg); err != nil {
		return nil, err
	}
	s := &step{cfg: cfg}
	b := &Broker{
		step: s,
		edge: &edge{
			step:         s,
			windowCount:  max(1, min(cfg.Window, cfg.Inbox.Count/2)),
			windowBytes:  min(cfg.WindowBytes, WindowBytes(cfg.Inbox.Bytes)),
			sessions:     map[string]*session{},
			ids:          map[string][]*session{},
			conns:        map[api.Conn]*conn{},
			far:          map[api.Handle]*inbox{},
			rosters:      map[api.BrokerID]*roster{},
			excusedSince: map[api.BrokerID]api.Instant{},
		},
		source: &source{
			step:      s,
			entries:   map[api.Handle]*entry{},
			keys:      map[api.Key]*entry{},
			homes:     map[api.Key]*entry{},
			robots:    robots{named: map[string]*robot{}, version: 1},
			claimed:   map[string]api.Instant{},
			own:       *newRoster(cfg.ID),
			watchers:  map[api.BrokerID]*watcher{},
			histories: map[api.Handle]reconcile.History{},
			foreign:   map[api.BrokerID]api.Stamp{},
		},
		network: network.New(s.env()),
	}
	s.fleet = b.edge.knownRobots
	b.source.own.users = 1 // for good
	b.edge.rosters[cfg.ID] = &b.source.own
	if cfg.Mode == api.ModeEvery {
		r := registry.NewFlooded(s.env(), b.edge, b.source, b.network)
		b.registry = r
		b.edge.registry = &floodedLookup{r, b.edge}
	} else {
		r := registry.NewCentral(s.env(), b.edge, b.source, b.network)
		b.registry = r
		b.edge.registry = &centralLookup{r, b.edge}
	}
	b.edge.source, b.edge.network = b.source, b.network
	b.source.edge, b.source.network, b.source.registry = b.edge, b.network, b.registry
	b.tasks = tasks.New(s.env(), b.edge, b.source, b.network, b.registry)
	b.network.Connect(b.edge, b.source, b.registry, b.tasks)
	return b, nil
}

// Step takes in what happened at the time now. Before Start only Restore and
// Reconfigure have an effect, after it Restore has none.
func (b *Broker) Step(now api.Instant, in api.Input) {
	b.begin()
	b.now = max(b.now, now)
	switch in := in.(type) {
	case *api.Restore:
		if !b.started {
			b.restore(in.Records)
		}
		return
	case *api.Reconfigure:
		api.ApplyReconfigure(&b.cfg, in)
	case *api.Start:
		if !b.started {
			b.start(in)
			b.relieve()
		}
		return
	}
	if !b.started {
		return
	}
	b.edge.fleetNames = fleetNames{}
	b.edge.renewAllowance()
	b.passTime()
	b.do(in)
	b.source.installNextDeferred()
	b.relieve()
	if b.network.TakeRerouted() {
		b.registry.Rerouted()
		b.tasks.Rerouted()
		b.network.FailCalls()
		b.edge.watchAgain()
	}
	b.source.tellNews()
	b.registry.EndStep()
	b.tasks.EndStep()
	b.edge.mendWays()
	b.edge.reconcileAll()
	b.network.Flush()
}

func (b *Broker) do(in api.Input) {
	switch in := in.(type) {
	case *api.Matched:
		b.source.matched(in)
	case *api.Ack:
		b.edge.ack(in)
	case *api.Hello:
		b.edge.hello(in)
		b.tasks.Do(in)
	case *api.Subscribe:
		b.edge.subscribe(in)
	case *api.Update:
		b.edge.update(in)
	case *api.Unsubscribe:
		b.edge.unsubscribe(in)
	case *api.Disconnected:
		b.tasks.Do(in)
		b.edge.disconnected(in)
	case *api.Installed:
		b.source.installed(in)
	case *api.Advertise:
		b.source.advertise(in)
	case *api.Withdraw:
		b.source.withdraw(in)
	case *api.RobotState:
		b.source.robotState(in)
	case *api.RunFailed:
		b.source.runFailed(in)
	case *api.TestsSkipped:
		b.source.testsSkipped(in)
	case *api.FrameReceived:
		b.network.FrameReceived(in)
	case *api.Ask:
		b.network.Ask(in)
	case *api.Answer:
		b.network.Route(in.From, &api.CallAnswer{Number: in.Call, Body: in.Body, Code: in.Code, Message: in.Message})
	case *api.LinkUp:
		b.network.LinkUp(in)
	case *api.LinkDown:
		b.network.LinkDown(in)
	case *api.LinkCosts:
		b.network.LinkCosts(in)
	default:
		b.tasks.Do(in)
	}
}

// Records returns what the steps since the last call of Outputs want stored, to
// be written before their outputs are carried out. They are valid until the
// next Step.
func (b *Broker) Records() []api.Record { return b.records }

// Outputs returns what the steps since the last call want done, in order. The
// slice is valid until the next Step, what it points to for good.
func (b *Broker) Outputs() []api.Output {
	b.taken = true
	return b.out
}

// Deadline is when the next Tick is due.
func (b *Broker) Deadline() api.Instant {
	return min(b.period, b.edge.due(), b.source.due(), b.registry.Due(), b.tasks.Due())
}

// passTime does what a period asks for, once in each.
func (b *Broker) passTime() {
	if b.now < b.period {
		return
	}
	period := api.Instant(b.cfg.Heartbeat)
	b.period += (1 + (b.now-b.period)/period) * period
	if len(b.edge.conns) > 0 {
		b.put(&api.Heartbeat{Message: protocol.Heartbeat{Op: protocol.OpHeartbeat, Broker: string(b.cfg.ID), Time: b.now.Seconds()}})
	}
	before := b.now - api.Instant(b.cfg.Inbox.Keep)
	for _, s := range slices.Clone(b.edge.order) {
		switch {
		case s.elsewhere != 0 && s.elsewhere+api.LeasePeriods*period < b.now: // L4
			b.edge.forgetElsewhere(s)
			continue
		case s.conn == nil && (s.seen < before || s.linger > 0 && s.elsewhere == 0 && s.seen+api.Instant(s.linger) < b.now):
			b.edge.forget(s)
			continue
		}
		b.edge.refreshKeys(s)
		b.edge.retry(s)
		if s.elsewhere != 0 {
			b.edge.handTold(s)
		}
		b.edge.settleLate(s)
		for _, in := range s.inboxes { // L1: the edge is here, so refreshing is no message
			if in.own {
				b.source.refresh(in.sequence)
			}
			b.expire(in.sequence, before)
		}
	}
	if b.networked {
		b.network.PassLeases()
		b.network.PassTrails()
		b.source.forgetKeys()
		b.edge.passRosters()
		b.registry.Pass()
		b.network.ForgetBrokers()
		maps.DeleteFunc(b.edge.excusedSince, func(id api.BrokerID, _ api.Instant) bool { return b.edge.rosters[id] == nil })
		b.network.Announce()
		b.network.ForgetCalls()
	} else {
		b.edge.passRosters() // stored keys may be of brokers that never link again
	}
	b.source.forgetClaims()
	b.source.forgetDeparted()
	b.edge.countStates()
	b.tasks.Pass()
}

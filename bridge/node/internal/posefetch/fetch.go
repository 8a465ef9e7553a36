// Package posefetch subscribes to the poses and fleet values of other brokers' robots.
package posefetch

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/expiry"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/poses"
	"callboard/subscribe/protocol"
)

// Clients runs the internal clients that fetch poses.
type Clients struct {
	Network *peers.Network
	Hub     *poses.Hub

	Connect    func(out clientapi.Outbox, remote string) uint64
	Disconnect func(conn uint64, how clientapi.Ending)
	Later      func(func())                 // runs it in the broker's goroutine; never waits
	Step       func(api.Instant, api.Input) // only within Later

	LocalTime func(api.BrokerID, expiry.Date) (at time.Time, pending <-chan struct{}) // see commands.Clocks
}

const (
	// fetcherLinger outlasts a takeover, so that other brokers keep their journals meanwhile.
	fetcherLinger = 10 * api.Second
	fetcherRetry  = time.Second
)

// fetcher is an internal client that feeds a stage with other brokers' poses. Its
// clientapi.Outbox methods run in the broker's goroutine.
type fetcher struct {
	clients *Clients
	stage   *poses.Stage
	conn    uint64
	sources []string        // brokers that the stage waits for; nil until subscribed
	heard   map[string]bool // brokers whose backlog has arrived
	failed  atomic.Bool

	held map[string]*heldReports // by broker

	valueRequest
}

// Run keeps a fetcher for each stage of a networked broker, until ctx ends.
func (c *Clients) Run(ctx context.Context) {
	fetchers := map[*poses.Stage]*fetcher{}
	var retry <-chan time.Time
	for {
		select {
		case <-c.Hub.Changed():
		case <-retry: // also notices that a reload has added the first neighbour
		case <-ctx.Done():
			return
		}
		stages := c.Hub.Stages()
		for stage, f := range fetchers {
			if f.failed.Load() || !slices.Contains(stages, stage) {
				f.stop()
				c.Disconnect(f.conn, clientapi.Ending{Goodbye: true})
				delete(fetchers, stage)
			}
		}
		arguments := c.Hub.Arguments()
		for _, stage := range stages {
			if !c.Network.IsLinked() {
				stage.SetUnheard(arguments, "")
				stage.Open()
			} else if fetchers[stage] == nil {
				fetchers[stage] = c.newFetcher(ctx, stage, arguments)
			} else {
				fetchers[stage].askFor(arguments)
			}
		}
		if retry = nil; len(stages) > 0 {
			retry = time.After(fetcherRetry)
		}
	}
}

func (c *Clients) newFetcher(ctx context.Context, stage *poses.Stage, arguments poses.Arguments) *fetcher {
	id := c.Network.ID
	f := &fetcher{clients: c, stage: stage, heard: map[string]bool{string(id): true}}
	f.ctx, f.stop = context.WithCancel(ctx)
	f.held = map[string]*heldReports{}
	f.restart(arguments)
	f.conn = c.Connect(f, "internal")
	conn := api.Conn(f.conn)
	c.Later(func() {
		now := c.Network.Now()
		c.Step(now, &api.Hello{Conn: conn, Client: fmt.Sprintf("proximity-%s-%x-%d", id, now, conn), Linger: fetcherLinger})
		c.Step(now, &api.Subscribe{Conn: conn, Subscription: f.subscription()})
	})
	return f
}

func brokerOf(source string) string {
	id, _, _ := api.ParseSourceWord(source) // the overlay has formatted it
	return string(id)
}

func (f *fetcher) Notify(m protocol.Notify, _ time.Time) {
	defer f.ack(m.Source, m.Seq)
	from := brokerOf(m.Source)
	batch, err := poses.Decode(m.Messages)
	if err != nil {
		f.Close(protocol.BadMessage, fmt.Sprintf("broker %s: %v", from, err))
		return
	}
	f.takeBatch(from, batch)
}

func (f *fetcher) deliver(from string, batch *poses.Batch) {
	f.stage.Receive(from, batch)
	f.noteAnswer(from, batch)
	if !batch.Backlog && !f.heard[from] {
		f.heard[from] = true
		f.openIfComplete()
	}
}

func (f *fetcher) NotifySoon(m protocol.Notify, decoded time.Time) { f.Notify(m, decoded) }

func (f *fetcher) Flush() {}

func (f *fetcher) Send(message any) {
	switch m := message.(type) {
	case *protocol.Subscribed:
		f.sources = nil
		for _, source := range m.Sources {
			f.sources = append(f.sources, brokerOf(source))
		}
		f.noteSubscribed(m)
		f.openIfComplete()
	case *protocol.Robot:
		if m.State == protocol.RobotAway && m.Device == "" && m.Source != "" {
			f.takeAway(brokerOf(m.Source), m.Robot)
		}
	case *protocol.Gap:
		if m.To != nil {
			f.clients.Network.Log.Warn("poses from another broker were lost", "broker", brokerOf(m.Source), "why", m.Why)
			f.ack(m.Source, *m.To)
		}
	case *protocol.Error:
		f.Close(m.Code, m.Message)
	}
}

func (f *fetcher) Close(code protocol.Code, reason string) {
	if !f.failed.Swap(true) {
		f.clients.Network.Log.Warn("cannot receive poses from other brokers; retrying", "world", f.stage.World, "code", code, "error", reason)
	}
}

func (f *fetcher) ack(source string, seq uint64) {
	f.clients.Network.Enqueue(&api.Ack{Conn: api.Conn(f.conn), Source: source, Num: seq})
}

func (f *fetcher) openIfComplete() {
	if f.sources != nil && f.stage.After == poses.Present && !slices.ContainsFunc(f.sources, func(id string) bool { return !f.heard[id] }) {
		f.stage.Open()
	}
}

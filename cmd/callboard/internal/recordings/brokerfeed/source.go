// Package brokerfeed supplies a recorder from a broker: readings, floor plans and scenario.
package brokerfeed

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/bridge/node"
	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// Subscriptions asks for the messages that readings came of, and for an MCAP file for
// the readings too, which it keeps beside them.
func Subscriptions(output string, robots, devices []string) []callboard.Subscription {
	asked := []callboard.Subscription{{ID: "messages", Condition: "true", Robots: robots, Devices: devices, Messages: true}}
	if strings.EqualFold(filepath.Ext(output), ".mcap") {
		asked = append(asked, callboard.Subscription{ID: "readings", Condition: "true", Robots: robots, Devices: devices})
	}
	return asked
}

// brokerSource returns what a broker sends as records.
type brokerSource struct {
	client *callboard.Client
	asked  []callboard.Subscription // the first asks for messages
	log    *slog.Logger
	put    func(*recording.Record)
	robots map[string]*brokerRobot
	told   map[player.Interface]bool // interfaces of which something was left out

	started chan struct{} // see Feed.Started

	servers  servers
	received map[string]uint64 // the last number of each source that a broker has named

	histories map[string]*sourceHistory // by source
	logTime   time.Time                 // of the event that is being taken; zero between events
	stoppedAt time.Time                 // zero until the recording is stopped
}

// brokerRobot is a robot whose readings come.
type brokerRobot struct {
	name, world, player string
	brokers             map[string]bool // that read it, or did
	server              player.Addr     // its host and port in the recording; zero until it has a device
	devices             map[string]*player.Device
	heard               map[string]bool    // devices that have sent a reading
	current             []recording.Record // events from before the recording, until they are stamped
	up                  bool
	isRecorded          bool   // it has been up
	state               string // as listed last; "" if it has not been listed since it left
	since               float64

	readAt           map[string]time.Time // by device, the log time of its latest reading in this session
	unplacedSilences map[string]bool      // devices that were reported as silent while readings were delayed

	session session
	absence *absence // nil unless it was last reported as away
}

func (b *brokerSource) run(ctx context.Context) error {
	events := b.client.Events() // from now on, the broker keeps what does not fit into the queue
	if err := b.subscribe(ctx); err != nil {
		return err
	}
	if err := b.list(ctx); err != nil {
		return err
	}
	// The broker does not announce robots that were up before it knew of the subscription.
	for _, name := range sorting.Keys(b.robots) {
		if r := b.robots[name]; r.state == protocol.RobotUp && subscribe.MatchesAny(b.asked[0].Robots, name) {
			b.begin(r)
		}
	}
	b.markUnanswered() // in case of a crash; an Up withdraws it
	if err := b.askForCurrentEvents(ctx); err != nil {
		return err
	}
	close(b.started)
	return b.follow(ctx, events)
}

// follow records events until ctx or the client ends.
func (b *brokerSource) follow(ctx context.Context, events <-chan callboard.Event) error {
	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	replies := make(chan lastNumbers)
	asking.Go(func() { askForLastNumbers(ctx, b.client, sampleInterval, replies) })
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case reply := <-replies:
			b.takeSamples(reply)
			b.confirmOutages(ctx)
		case e, ok := <-events:
			if !ok {
				return b.client.Err()
			}
			if err := b.takeArrived(ctx, e, time.Now()); err != nil {
				return err
			}
		}
	}
}

func (b *brokerSource) subscribe(ctx context.Context) error {
	if _, err := b.client.Subscribe(ctx, startsOf(b.asked[0])); err != nil {
		return err
	}
	for i, s := range b.asked {
		subscribed, err := b.client.Subscribe(ctx, s)
		if err != nil {
			return err
		}
		if i == 0 && subscribed.Warning != "" {
			b.log.Warn("the recording may lack robots", "why", subscribed.Warning)
		}
		for _, source := range subscribed.Sources {
			b.noteSource(source)
		}
	}
	return nil
}

// list asks the broker for its robots: it alone knows their geometry.
func (b *brokerSource) list(ctx context.Context) error {
	answer, err := b.client.List(ctx, "robots")
	if err != nil {
		return fmt.Errorf("asking for the robots: %w", err)
	}
	var list []node.Robot
	if err := json.Unmarshal(answer, &list); err != nil {
		return fmt.Errorf("the list of robots: %w", err)
	}
	for _, one := range list {
		b.servers.notePort(one.Player)
	}
	for _, one := range list {
		if one.Refused { // its name is another broker's
			continue
		}
		r := b.robot(one.Robot.Robot)
		r.brokers[one.Broker] = true
		if one.Unreachable && r.isRecorded { // the entry lacks what is known already
			continue
		}
		r.world, r.player, r.state, r.since = one.World, one.Player, one.State, one.Since
		if r.server.Robot == 0 && r.player != "" {
			r.server = b.servers.assign(r.player)
		}
		for _, d := range one.Devices {
			if known := d.Device(); known != nil {
				b.listed(r, known)
			}
		}
	}
	return nil
}

func (b *brokerSource) robot(name string) *brokerRobot {
	r := b.robots[name]
	if r == nil {
		r = &brokerRobot{name: name, brokers: map[string]bool{}, devices: map[string]*player.Device{}, heard: map[string]bool{}}
		r.readAt = map[string]time.Time{}
		r.unplacedSilences = map[string]bool{}
		b.robots[name] = r
	}
	return r
}

// device returns a device that is known, or notes it.
func (b *brokerSource) device(r *brokerRobot, i player.Interface, index int) *player.Device {
	if r.server.Robot == 0 {
		r.server = b.servers.assign("")
	}
	addr := player.Addr{Host: r.server.Host, Robot: r.server.Robot, Interf: i, Index: uint16(index)}
	d := r.devices[addr.String()]
	if d == nil {
		d = &player.Device{Addr: addr, Robot: r.name, World: r.world}
		r.devices[addr.String()] = d
	}
	return d
}

// takeArrived takes an event, and gives its records their log time.
func (b *brokerSource) takeArrived(ctx context.Context, event callboard.Event, arrivedAt time.Time) error {
	b.logTime = b.logTimeOf(event, arrivedAt)
	defer func() { b.logTime = time.Time{} }()
	return b.take(ctx, event)
}

// take takes an event of the client.
func (b *brokerSource) take(ctx context.Context, event callboard.Event) error {
	switch e := event.(type) {
	case *callboard.Notification:
		b.noteReceived(e.Source, e.Seq)
		if isOnlyStart(e) {
			return nil
		}
		if err := b.listLateDevice(ctx, e); err != nil && ctx.Err() == nil {
			b.log.Warn("a device may be recorded without its geometry", "robot", e.Robot, "err", err)
		}
		return b.notification(e)
	case *callboard.Robot:
		return b.state(ctx, e)
	case *callboard.Gap:
		b.log.Warn("the broker dropped readings", "source", e.Source, "why", e.Why)
		b.markLoss(recording.Dropped, b.robotsAffectedBy(brokerOf(e.Source)))
		if e.To == nil {
			b.noteReceived(e.Source, endOfSequence)
		} else {
			b.noteReceived(e.Source, *e.To)
		}
	case *callboard.Failure:
		if e.Ended {
			return &e.Error
		}
	}
	return nil
}

// noteSource notes a source of which nothing may have arrived yet.
func (b *brokerSource) noteSource(source string) { b.noteReceived(source, 0) }

// noteReceived notes how far a source's sequence has arrived. Sources that begin with ~ are no brokers.
func (b *brokerSource) noteReceived(source string, seq uint64) {
	if !strings.HasPrefix(source, "~") {
		b.received[source] = max(b.received[source], seq)
	}
}

// tell puts a record of a robot.
func (b *brokerSource) tell(r *brokerRobot, rec recording.Record) {
	rec.Robot = r.name
	rec.World = r.world
	rec.Player = r.player
	rec.Logged = b.logTime
	if rec.Logged.IsZero() {
		rec.Logged = b.notAfterStop(time.Now())
	}
	b.put(&rec)
}

// notification takes the messages that a reading came of.
func (b *brokerSource) notification(n *callboard.Notification) error {
	r := b.robot(n.Robot)
	r.brokers[brokerOf(n.Source)] = true
	b.followSession(r, n)
	i, ok := player.ParseInterface(n.Interface)
	if !ok {
		return nil
	}
	if len(n.Messages) == 0 && i == player.InterfaceCustom {
		b.takeCurrentEvent(r, n)
		return nil
	}
	messages, err := player.SplitMessages(n.Messages)
	object := []byte(n.Reading)
	if len(messages) > 0 && !slices.ContainsFunc(messages, func(m player.Message) bool { return iface.IsAnnotation(m.Header) }) {
		// The broker omits the annotation when the correction is the identity, and the world has not been reset.
		d := b.device(r, messages[0].Interf, int(messages[0].Index))
		a := d.Annotation
		a.Silent, a.Pending, a.Correction = false, false, player.Transform{}
		a.Carried = false
		a.Tilt = player.Tilt{}
		a.Trial = 0
		a.Resetting = false
		b.annotate(r, d, a)
	}
	for _, m := range messages {
		if err = b.message(r, &m, object); err != nil {
			break
		}
		if m.Type == player.Data {
			object = nil // it is kept beside the first
		}
	}
	if err != nil {
		b.tell(r, recording.Record{Kind: recording.Lost, Count: 1})
		b.warn(i, "skipped a message; further skips for this interface are not logged", "robot", r.name, "err", err)
	}
	return nil
}

// message takes a message of a device, its annotation, or an answer that told its configuration.
func (b *brokerSource) message(r *brokerRobot, m *player.Message, object []byte) error {
	d := b.device(r, m.Interf, int(m.Index))
	if iface.IsAnnotation(m.Header) {
		a, err := iface.ParseAnnotation(m.Body)
		if err == nil {
			b.annotate(r, d, a)
		}
		return err
	}
	var payload any = &iface.Raw{Body: m.Body}
	if known, ok := iface.Lookup(m.Interf, m.Type, m.Subtype); ok {
		payload = known.New()
		if err := known.Decode(m.Body, payload); err != nil {
			return err
		}
	}
	if m.Type == player.Data {
		h := m.Header
		h.Addr = d.Addr
		r.readAt[d.Addr.String()] = b.logTime
		b.recordCurrentEvents(r, h.Timestamp)
		b.tell(r, recording.Record{Kind: recording.Data, Device: d, Header: h, Payload: payload, Object: object})
		return nil
	}
	next := *d
	if iface.Learn(payload, &next.Geometry, &next.Config) {
		b.update(r, &next)
	}
	return nil
}

// warn warns once of an interface.
func (b *brokerSource) warn(i player.Interface, message string, about ...any) {
	if !b.told[i] {
		b.told[i] = true
		b.log.Warn(message, append([]any{"interface", i.String()}, about...)...)
	}
}

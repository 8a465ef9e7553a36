package roslive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"callboard/bridge/extensions/ros/toplayer"
	"callboard/internal/rosdef"
	"callboard/internal/sorting"
	"callboard/player"
)

// maxTopics leaves room for sensors in a Player server's list of devices.
const maxTopics = 3000

// link maps the topics of one connection to robots. It is the connection's Handler.
type link struct {
	source   *Source
	conn     *Conn
	running  sync.WaitGroup
	outdated chan struct{} // holds one: arrange is due

	mu        *sync.Mutex          // Source.arranging
	ctx       context.Context      // of the ports; nil until the survey has ended
	robots    []toplayer.LiveRobot // of the current layout
	listedAt  time.Time            // when the latest topic was added
	live      *toplayer.Live
	topics    []*topic // by the index of their devices
	byKey     map[topicKey]*topic
	byChannel map[*Channel]*topic
	hasGraph  bool
	ports     map[string]*port // by robot
	byPort    map[uint32]*port // by the port in the addresses of the current layout
	chosen    string           // the layout's name for Config.Robot
	warnings  []string
	unmounted bool // tf lacks a sensor's mount
	readings  []toplayer.Reading
	backlog   backlog
}

type topicKey struct{ name, messageType string }

// topic is a topic with one type. It stays when its channel is withdrawn, and its devices fall silent.
type topic struct {
	topicKey
	mapped  *toplayer.LiveTopic
	index   uint16
	channel *Channel // the latest

	definition *rosdef.Type // nil: see problem
	problem    string

	hadPublisher bool // the graph has listed one on this connection
	delivery     delivery

	namesakes  []*topic // with other types
	superseded bool     // another type has been offered since this one was withdrawn
	wasRead    bool     // it has been open on this connection
	hasSent    bool     // a message has arrived while it was open

	isOpen   bool // a device of topic() is open
	followed bool // it is open and has a definition
	// The latest message while it is followed. The bridge sends a latched one only once.
	latest         []byte
	latestReceived int64
}

func newLink(s *Source, conn *Conn) *link {
	poses := s.config.Poses
	if s.config.Robot != "" {
		poses = map[string]PoseSetting{"": poses[s.config.Robot], s.config.Robot: poses[s.config.Robot]}
	}
	l := &link{source: s, conn: conn, outdated: make(chan struct{}, 1), mu: &s.arranging, live: toplayer.NewLive(poses), byKey: map[topicKey]*topic{}}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, name := range sorting.Keys(s.identities) {
		l.live.Expect(s.identities[name])
	}
	l.listedAt = conn.opened
	s.link = l
	return l
}

// run serves the connection until it ends, and returns the cause.
func (l *link) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	l.hasGraph = l.conn.WatchGraph() == nil
	l.running.Go(func() { l.maintain(ctx) })
	err := l.conn.Run(ctx, l)
	l.mu.Lock()
	l.source.link = nil
	l.ctx = nil
	for _, t := range l.topics {
		if len(t.mapped.StampUsers) > 0 {
			l.source.stampUsers[t.topicKey] = t.mapped.StampUsers
		}
	}
	l.mu.Unlock()
	cancel()
	l.running.Wait()
	for _, p := range l.ports {
		p.drive.Disconnected()
	}
	return err
}

// ChannelsChanged implements Handler.
func (l *link) ChannelsChanged() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.byChannel = map[*Channel]*topic{}
	for _, channel := range l.conn.Channels() {
		key := topicKey{"/" + strings.TrimPrefix(channel.Topic, "/"), rosdef.ShortName(channel.SchemaName)}
		t := l.byKey[key]
		if t == nil && len(l.topics) == maxTopics {
			l.source.noteProblem("topics", fmt.Sprintf("the bridge has offered more than %d topics, and the rest are skipped", maxTopics))
			continue
		}
		if t == nil {
			t = l.addTopic(key, channel)
		}
		t.channel = channel
		l.byChannel[channel] = t
	}
	for _, t := range l.byChannel {
		l.subscribe(t)
	}
	l.reviewNamesakes()
	l.reviewPublishers()
}

func (l *link) addTopic(key topicKey, channel *Channel) *topic {
	encoding := cmp.Or(channel.Encoding, l.conn.Encoding()) // ROS 2 omits it with a missing definition
	t := &topic{topicKey: key, mapped: l.live.Add(key.name, key.messageType, encoding), index: uint16(len(l.topics))}
	t.mapped.StampUsers = l.source.stampUsers[key]
	var err error
	if encoding != rosdef.ROS1 && encoding != rosdef.CDR {
		err = fmt.Errorf("the encoding is %q, expected ros1 or cdr", encoding)
	} else {
		t.definition, err = l.source.config.Types.Resolve(key.messageType, encoding, channel.Schema, nil)
	}
	if err != nil {
		t.definition = nil
		t.problem = err.Error()
	}
	if errors.As(err, new(*rosdef.UnknownTypeError)) && strings.TrimSpace(channel.Schema) != "" {
		if _, carried := rosdef.Parse(key.messageType, encoding, channel.Schema); errors.Is(carried, rosdef.ErrIDL) {
			t.problem = "the bridge defines it only in IDL, so " + t.problem
		}
	}
	l.pairNamesakes(t)
	l.topics = append(l.topics, t)
	l.byKey[key] = t
	l.listedAt = time.Now()
	return t
}

// GraphChanged implements Handler.
func (l *link) GraphChanged() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.reviewPublishers()
}

// reviewPublishers makes a device of each sensor topic that may have a publisher. A bridge also
// lists topics that only have subscribers.
func (l *link) reviewPublishers() {
	for _, t := range l.topics {
		publishers, _, _ := l.conn.Nodes(t.name)
		t.hadPublisher = t.hadPublisher || len(publishers) > 0
		if l.isOffered(t) && (len(publishers) > 0 || !l.hasGraph) {
			l.live.SetPublished(t.mapped)
		}
		l.reviewDelivery(t)
	}
	l.markOutdated()
}

func (l *link) markOutdated() {
	select {
	case l.outdated <- struct{}{}:
	default:
	}
}

// Problem implements Handler.
func (l *link) Problem(err error) {
	kind, _, _ := strings.Cut(err.Error(), ":")
	if errors.As(err, new(*StatusError)) {
		kind = err.Error()
	}
	l.source.noteProblem(kind, err.Error())
	if strings.Contains(kind, dropWarning) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.backlog.noteOverflow()
	}
}

// Message implements Handler.
func (l *link) Message(m Message) {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.byChannel[m.Channel]
	isSensor := t != nil && t.mapped.IsSensor()
	now := time.Now()
	clock, simulated := l.conn.Time()
	if isSensor && !simulated && m.Received > earliestWall {
		l.conn.meter.takeMessage(now, m.Received)
	}
	hadBacklog := l.backlog.hidesEvents()
	l.backlog.take(now, m, clock, simulated)
	if !hadBacklog && l.backlog.hidesEvents() {
		for _, other := range l.topics {
			l.reviewDelivery(other)
		}
	}
	for _, p := range l.ports {
		p.drive.Message(m)
	}
	if t != nil && t.isOpen && !t.hasSent {
		t.hasSent = true
		l.markOutdated() // a namesake may have sent too
	}
	if t == nil || !t.followed && !t.mapped.IsNeeded() {
		return
	}
	if t.followed {
		t.latest = append(t.latest[:0], m.Data...)
		t.latestReceived = m.Received
	}
	var err error
	l.readings, err = l.live.Convert(l.readings[:0], t.mapped, m.Received, m.Data)
	if err != nil {
		l.source.noteProblem(t.name, fmt.Sprintf("a malformed message of %s is skipped: %v", t.name, err))
	}
	if err == nil && (t.delivery.isUnlisted || t.delivery.mayHaveLost) {
		l.publishDoubted(t)
	} else {
		l.publish()
	}
	if l.live.Outdated() {
		l.markOutdated()
	}
}

// publish passes on the readings. The robot core decides whether they are late.
func (l *link) publish() {
	for i := range l.readings {
		r := &l.readings[i]
		if p := l.byPort[r.Device.Addr.Robot]; p != nil {
			p.publish(r)
		}
	}
	clear(l.readings)
}

// setOpen opens or closes a robot's device of a topic.
func (l *link) setOpen(p *port, index uint16, open bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	p.open[index] = open
	delete(p.joined, index)
	t := l.topics[index]
	l.follow(t)
	l.reviewDelivery(t)
	l.repeatLatest(p, t)
}

// follow converts a topic's messages for the devices that are open.
func (l *link) follow(t *topic) {
	var devices []*player.Device
	for _, name := range sorting.Keys(l.ports) {
		if p := l.ports[name]; p.open[t.index] && p.topics[t.index] != nil {
			devices = append(devices, p.topics[t.index])
		}
	}
	t.isOpen = len(devices) > 0
	t.wasRead = t.wasRead || t.isOpen
	t.followed = t.isOpen && t.definition != nil
	if !t.followed {
		devices = nil
		t.latest = nil
		t.delivery = delivery{}
	}
	l.live.Follow(t.mapped, t.definition, devices)
	l.subscribe(t)
}

// subscribe keeps a topic subscribed while it is used. A failed write ends the connection.
func (l *link) subscribe(t *topic) {
	mayConflict := t.isOpen && len(t.namesakes) > 0 // even if its messages cannot be decoded
	used := t.followed || mayConflict || t.mapped.IsNeeded()
	for _, p := range l.ports {
		used = used || p.drive.Uses(t.name)
	}
	if used {
		_ = l.conn.Subscribe(t.channel)
	} else {
		_ = l.conn.Unsubscribe(t.channel)
	}
}

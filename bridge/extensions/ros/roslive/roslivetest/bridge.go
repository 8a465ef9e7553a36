// Package roslivetest is a foxglove_bridge for tests, on a real socket.
package roslivetest

import (
	"encoding/binary"
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/player/playertest"

	"github.com/gorilla/websocket"

	"callboard/internal/concurrent"
)

// Config describes a Bridge. The zero value is a ROS 1 bridge with the default capabilities.
type Config struct {
	ClockLead time.Duration // of its receive times over the wall clock

	ROS2         bool     // it uses CDR and the subprotocol of version 3
	Capabilities []string // nil: clientPublish and connectionGraph
	TLS          bool
	SDK          bool          // its first connection graph is empty, as in foxglove_bridge 3; see also Throttle
	PongDelay    time.Duration // of each answer to a ping
	ReceiveSkew  time.Duration // at most, between the clients' receive times of a message, as with a ROS subscription for each
	// Published takes each message of a client, on that client's goroutine.
	Published func(topic, schemaName string, data []byte)
}

type channel struct {
	ID         uint32 `json:"id"`
	Topic      string `json:"topic"`
	Encoding   string `json:"encoding"`
	SchemaName string `json:"schemaName"`
	Schema     string `json:"schema"`
}

type client struct {
	socket        *websocket.Conn
	subscriptions map[uint32]uint32 // channel ids by subscription id
	advertised    map[uint32]channel
	backlog       [][]byte // see Throttle
	credit        float64  // messages that may be sent
}

// Bridge is a running server. Its methods are safe for concurrent use.
type Bridge struct {
	URL    string
	Server *httptest.Server
	config Config

	stallEnd concurrent.Pointer[chan struct{}] // closed when the latest Stall ends

	mu       sync.Mutex
	clients  map[*client]bool
	channels []channel
	lastID   uint32
	latched  map[uint32][][]byte
	graph    []map[string]any
	withheld float64 // share of the messages
}

// New starts a Bridge, which ends with the test.
func New(t testing.TB, config Config) *Bridge {
	if config.Capabilities == nil {
		config.Capabilities = []string{"clientPublish", "connectionGraph"}
	}
	b := &Bridge{config: config, clients: map[*client]bool{}, latched: map[uint32][][]byte{}}
	b.Server = &httptest.Server{Listener: playertest.Listen(t), Config: &http.Server{Handler: http.HandlerFunc(b.serve)}}
	if config.TLS {
		b.Server.StartTLS()
	} else {
		b.Server.Start()
	}
	b.URL = "ws" + strings.TrimPrefix(b.Server.URL, "http")
	t.Cleanup(func() {
		b.Server.Close()
		b.Disconnect()
	})
	return b
}

func (b *Bridge) encoding() string {
	if b.config.ROS2 {
		return "cdr"
	}
	return "ros1"
}

func (b *Bridge) serve(w http.ResponseWriter, r *http.Request) {
	upgrader := websocket.Upgrader{Subprotocols: []string{"foxglove.websocket.v1"}}
	if b.config.ROS2 {
		upgrader.Subprotocols = []string{"foxglove.sdk.v1"}
	}
	socket, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		return
	}
	defer socket.Close()
	socket.SetPingHandler(func(payload string) error {
		if end := b.stallEnd.Load(); end != nil {
			<-*end
		}
		pong := func() error { return socket.WriteControl(websocket.PongMessage, []byte(payload), time.Time{}) }
		if b.config.PongDelay == 0 {
			return pong()
		}
		time.AfterFunc(b.config.PongDelay, func() { _ = pong() })
		return nil
	})
	c := &client{socket: socket, subscriptions: map[uint32]uint32{}, advertised: map[uint32]channel{}}
	b.mu.Lock()
	b.clients[c] = true
	_ = socket.WriteJSON(map[string]any{"op": "serverInfo", "capabilities": b.config.Capabilities, "supportedEncodings": []string{b.encoding()}})
	_ = socket.WriteJSON(map[string]any{"op": "advertise", "channels": b.channels})
	b.mu.Unlock()
	for {
		kind, frame, err := socket.ReadMessage()
		if err != nil {
			break
		}
		if kind == websocket.TextMessage {
			b.takeText(c, frame)
		} else if to, found := c.advertised[binary.LittleEndian.Uint32(frame[1:])]; found && b.config.Published != nil {
			b.config.Published(to.Topic, to.SchemaName, frame[5:])
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.clients, c)
}

func (b *Bridge) takeText(c *client, frame []byte) {
	var o struct {
		Op              string
		Subscriptions   []struct{ ID, ChannelID uint32 }
		SubscriptionIDs []uint32
		Channels        []channel
		ChannelIDs      []uint32
	}
	if json.Unmarshal(frame, &o) != nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range o.Subscriptions {
		c.subscriptions[s.ID] = s.ChannelID
		for _, data := range b.latched[s.ChannelID] {
			b.deliver(c, s.ID, time.Now().Add(b.config.ClockLead).UnixNano(), data)
		}
	}
	for _, id := range o.SubscriptionIDs {
		delete(c.subscriptions, id)
	}
	for _, advertised := range o.Channels {
		c.advertised[advertised.ID] = advertised
	}
	for _, id := range o.ChannelIDs {
		delete(c.advertised, id)
	}
	if o.Op == "subscribeConnectionGraph" {
		b.sendGraph(c)
	}
}

func (b *Bridge) sendGraph(c *client) {
	if !b.config.SDK {
		_ = c.socket.WriteJSON(graphUpdate(b.graph))
		return
	}
	_ = c.socket.WriteJSON(graphUpdate(nil))
	time.AfterFunc(time.Second, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		_ = c.socket.WriteJSON(graphUpdate(b.graph))
	})
}

func (b *Bridge) deliver(c *client, subscription uint32, received int64, data []byte) {
	frame := binary.LittleEndian.AppendUint32([]byte{1}, subscription)
	frame = binary.LittleEndian.AppendUint64(frame, uint64(received))
	c.queue(append(frame, data...), b.withheld)
}

func (b *Bridge) broadcast(operation map[string]any) {
	for c := range b.clients {
		_ = c.socket.WriteJSON(operation)
	}
}

// Advertise offers a topic of a type such as "sensor_msgs/LaserScan", with an optional definition.
func (b *Bridge) Advertise(topic, messageType string, definition ...string) {
	if b.config.ROS2 {
		messageType = strings.Replace(messageType, "/", "/msg/", 1)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lastID++
	added := channel{ID: b.lastID, Topic: topic, Encoding: b.encoding(), SchemaName: messageType, Schema: strings.Join(definition, "\n")}
	b.channels = append(b.channels, added)
	b.broadcast(map[string]any{"op": "advertise", "channels": []channel{added}})
}

// Unadvertise withdraws a topic.
func (b *Bridge) Unadvertise(topic string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	id := b.idOf(topic)
	b.channels = slices.DeleteFunc(b.channels, func(c channel) bool { return c.ID == id })
	b.broadcast(map[string]any{"op": "unadvertise", "channelIds": []uint32{id}})
}

func (b *Bridge) idOf(topic string) uint32 {
	if i := slices.IndexFunc(b.channels, func(c channel) bool { return c.Topic == topic }); i >= 0 {
		return b.channels[i].ID
	}
	return 0
}

// Publish sends a message to the subscribers of each of the topic's types, as received now.
func (b *Bridge) Publish(topic string, data []byte) {
	b.PublishAt(topic, time.Now().Add(b.config.ClockLead).UnixNano(), data)
}

// PublishAt is Publish with a receive time in ns.
func (b *Bridge) PublishAt(topic string, received int64, data []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for c := range b.clients {
		for subscription, id := range c.subscriptions {
			if slices.ContainsFunc(b.channels, func(offered channel) bool { return offered.ID == id && offered.Topic == topic }) {
				b.deliver(c, subscription, received+rand.Int64N(int64(b.config.ReceiveSkew)+1), data)
			}
		}
	}
}

// Latch keeps a message for later subscriptions. The present ones miss it.
func (b *Bridge) Latch(topic string, data []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	id := b.idOf(topic)
	b.latched[id] = append(b.latched[id], data)
}

// SetLatched is Latch, but replaces the earlier messages. nil leaves none.
func (b *Bridge) SetLatched(topic string, data []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	id := b.idOf(topic)
	delete(b.latched, id)
	if data != nil {
		b.latched[id] = [][]byte{data}
	}
}

// Subscribed reports whether a client subscribes to a topic.
func (b *Bridge) Subscribed(topic string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	id := b.idOf(topic)
	for c := range b.clients {
		for _, subscribed := range c.subscriptions {
			if subscribed == id {
				return true
			}
		}
	}
	return false
}

// SetNodes sets a topic's entry in the connection graph.
func (b *Bridge) SetNodes(topic string, publishers, subscribers []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	entry := map[string]any{"name": topic, "publisherIds": publishers, "subscriberIds": subscribers}
	b.graph = append(b.graph, entry)
	b.broadcast(graphUpdate([]map[string]any{entry}))
}

func graphUpdate(entries []map[string]any) map[string]any {
	return map[string]any{"op": "connectionGraphUpdate", "publishedTopics": entries, "subscribedTopics": entries}
}

// SetTime sends a simulated time in ns.
func (b *Bridge) SetTime(ns int64) {
	b.Send(websocket.BinaryMessage, binary.LittleEndian.AppendUint64([]byte{2}, uint64(ns)))
}

// Send writes any frame to all clients.
func (b *Bridge) Send(kind int, frame []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for c := range b.clients {
		_ = c.socket.WriteMessage(kind, frame)
	}
}

// Stall stops reading at each client's next ping. Messages that are published meanwhile
// arrive before that ping's pong, as the backlog of a stalled link does.
func (b *Bridge) Stall() (resume func()) {
	end := make(chan struct{})
	b.stallEnd.Store(&end)
	return sync.OnceFunc(func() { close(end) })
}

// Disconnect closes the connections of all clients.
func (b *Bridge) Disconnect() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for c := range b.clients {
		c.socket.Close()
		delete(b.clients, c)
	}
}

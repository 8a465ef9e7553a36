package roslive

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"callboard/internal/rosdef"
	"callboard/internal/sorting"
)

const maxChannels = 1 << 14 // and topics in the graph

// ErrNoPublishing is the error of Advertise on a bridge that only lets clients read.
var ErrNoPublishing = errors.New("the bridge forbids publishing; add clientPublish to its capabilities")

// ErrNoGraph is the error of WatchGraph on a bridge that hides its connection graph.
var ErrNoGraph = errors.New("the bridge offers no connection graph; add connectionGraph to its capabilities")

// StatusError is a warning or error that the bridge has sent.
type StatusError struct{ Text string }

func (e *StatusError) Error() string { return fmt.Sprintf("the bridge reports: %.300s", e.Text) }

// graph holds the names of nodes, by topic. Its maps are nil before the first update.
type graph struct{ publishers, subscribers map[string][]string }

type graphEntry struct {
	Name        string   `json:"name"`
	Publishers  []string `json:"publisherIds"`
	Subscribers []string `json:"subscriberIds"`
}

// operation has the fields of all text frames that matter here.
type operation struct {
	Op         string       `json:"op"`
	Channels   []Channel    `json:"channels"`
	ChannelIDs []uint32     `json:"channelIds"`
	Level      int          `json:"level"`
	Message    string       `json:"message"`
	Published  []graphEntry `json:"publishedTopics"`
	Subscribed []graphEntry `json:"subscribedTopics"`
	Removed    []string     `json:"removedTopics"`
}

func (c *Conn) takeText(frame []byte, h Handler) error {
	var o operation
	if err := json.Unmarshal(frame, &o); err != nil {
		return fmt.Errorf("a malformed frame is skipped: %w", err)
	}
	switch o.Op {
	case "advertise", "unadvertise":
		defer h.ChannelsChanged()
		return c.updateChannels(&o)
	case "connectionGraphUpdate":
		defer h.GraphChanged()
		return c.updateGraph(&o)
	case "status":
		if o.Level > 0 {
			return &StatusError{o.Message}
		}
	case "":
		return errors.New("a malformed frame is skipped: it has no op")
	}
	return nil
}

func (c *Conn) updateChannels(o *operation) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range o.ChannelIDs {
		delete(c.channels, id)
		delete(c.subscriptions, c.subscribed[id])
		delete(c.subscribed, id)
	}
	for _, channel := range o.Channels {
		if len(c.channels) == maxChannels {
			return fmt.Errorf("the bridge offers more than %d topics, and the rest are skipped", maxChannels)
		}
		if c.channels[channel.ID] == nil {
			c.channels[channel.ID] = &channel
		}
	}
	return nil
}

func (c *Conn) updateGraph(o *operation) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	g := &c.graph
	if g.publishers == nil {
		*g = graph{publishers: map[string][]string{}, subscribers: map[string][]string{}}
	}
	for _, topic := range o.Removed {
		delete(g.publishers, topic)
		delete(g.subscribers, topic)
	}
	if max(len(g.publishers), len(g.subscribers)) > maxChannels {
		return fmt.Errorf("the connection graph has more than %d topics, and its update is skipped", maxChannels)
	}
	for _, entry := range o.Published {
		g.publishers[entry.Name] = entry.Publishers
	}
	for _, entry := range o.Subscribed {
		g.subscribers[entry.Name] = entry.Subscribers
	}
	return nil
}

// Channels returns what the bridge offers now, by topic. The channels are immutable.
func (c *Conn) Channels() []*Channel {
	c.mu.Lock()
	defer c.mu.Unlock()
	return sorting.SortedFunc(maps.Values(c.channels), func(a, b *Channel) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.ID, b.ID))
	})
}

// Encoding returns the encoding in which to publish: rosdef.ROS1 or rosdef.CDR.
func (c *Conn) Encoding() string {
	if slices.Contains(c.info.Encodings, rosdef.ROS1) {
		return rosdef.ROS1
	}
	return rosdef.CDR
}

// Subscribe asks for the messages of a channel, unless it has done so already.
func (c *Conn) Subscribe(channel *Channel) error {
	c.mu.Lock()
	if c.subscribed[channel.ID] != 0 || c.channels[channel.ID] != channel {
		c.mu.Unlock()
		return nil
	}
	c.lastID++
	id := c.lastID
	c.subscribed[channel.ID] = id
	c.subscriptions[id] = channel
	c.mu.Unlock()
	return c.send(map[string]any{"op": "subscribe", "subscriptions": []map[string]uint32{{"id": id, "channelId": channel.ID}}})
}

// Unsubscribe ends the subscription of a channel, if there is one.
func (c *Conn) Unsubscribe(channel *Channel) error {
	c.mu.Lock()
	id := c.subscribed[channel.ID]
	delete(c.subscribed, channel.ID)
	delete(c.subscriptions, id)
	c.mu.Unlock()
	if id == 0 {
		return nil
	}
	return c.send(map[string]any{"op": "unsubscribe", "subscriptionIds": []uint32{id}})
}

// Advertise announces a topic in the bridge's Encoding, and returns its channel for Publish.
// ROS loses the messages that are sent before the subscribers have connected.
func (c *Conn) Advertise(topic, schemaName, schema string) (channel uint32, err error) {
	if !slices.Contains(c.info.Capabilities, "clientPublish") {
		return 0, ErrNoPublishing
	}
	c.mu.Lock()
	c.lastID++
	channel = c.lastID
	c.mu.Unlock()
	advertised := Channel{ID: channel, Topic: topic, Encoding: c.Encoding(), SchemaName: schemaName, Schema: schema}
	return channel, c.send(map[string]any{"op": "advertise", "channels": []Channel{advertised}})
}

// Unadvertise withdraws a channel from Advertise.
func (c *Conn) Unadvertise(channel uint32) error {
	return c.send(map[string]any{"op": "unadvertise", "channelIds": []uint32{channel}})
}

// WatchGraph asks for the connection graph and its updates.
func (c *Conn) WatchGraph() error {
	if !slices.Contains(c.info.Capabilities, "connectionGraph") {
		return ErrNoGraph
	}
	return c.send(map[string]any{"op": "subscribeConnectionGraph"})
}

// Nodes returns the nodes that publish and subscribe to a topic. All clients appear as
// the bridge's own node. It reports false before the first update of the graph.
func (c *Conn) Nodes(topic string) (publishers, subscribers []string, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.graph.publishers[topic], c.graph.subscribers[topic], c.graph.publishers != nil
}

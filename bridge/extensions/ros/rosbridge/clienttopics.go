package rosbridge

import (
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/ros/messages"
	"callboard/bridge/extensions/ros/rosgraph"
	"callboard/internal/sorting"
)

// reserved reports whether a name is the broker's, or could become a robot's. Relaying
// it would make a command for a missing robot look delivered.
func reserved(bare string) bool {
	for _, end := range []string{"/cmd_vel", "/move_base_simple/goal", "/goal_pose", "/initialpose", "/map", "/map_metadata"} {
		if strings.HasSuffix(bare, end) {
			return true
		}
	}
	return awaited(bare) != nil || len(devicesOf(bare)) > 0 || strings.HasPrefix(bare, "/callboard/") || strings.HasPrefix(bare, republisherTopic)
}

// isClientTopic reports whether clients may publish to each other under a name.
func (c *client) isClientTopic(name string) bool {
	return !reserved(absolute(name)) && !strings.Contains(name, "?") && c.member.Find(name) == nil
}

// A client topic belongs to no robot and can carry data of any, so it needs a token for all.
func (c *client) mayRelay() bool  { return c.member.Grant.Publish && c.member.Grant.AllRobots() }
func (c *client) mayListen() bool { return c.member.Grant.Subscribe && c.member.Grant.AllRobots() }

// clientTopic describes an advertised client topic that the client may see, or returns nil.
func (c *client) clientTopic(name string) *rosgraph.Topic {
	kind := c.dialect.relay.typeOf(absolute(name))
	if kind == nil || !c.mayListen() {
		return nil
	}
	return &rosgraph.Topic{Name: absolute(name), Type: kind.Name}
}

// clientTopics returns all of them.
func (c *client) clientTopics() (all []*rosgraph.Topic) {
	for _, name := range sorting.Sorted(slices.Values(c.dialect.relay.names())) {
		if t := c.clientTopic(name); t != nil {
			all = append(all, t)
		}
	}
	return all
}

// relay publishes a message on a client topic.
func (c *client) relay(topic string, m message) error {
	a, shown := c.advertised[topic], topic[:min(len(topic), maxName)]
	switch {
	case !c.mayRelay():
		return wrong("topic %s: forbidden; expected a token that may publish for all robots", shown)
	case a == nil || !a.relayed:
		return wrong("topic %s is not advertised; advertise it first, with its type", shown)
	case len(m["msg"]) > maxRelayed:
		return wrong("msg: %d bytes; expected at most %d on a client topic", len(m["msg"]), maxRelayed)
	}
	c.mu.Lock()
	now := c.member.Now()
	c.mu.Unlock()
	said, err := a.kind.CommandFromJSON(m["msg"], now) // which does not turn null into 0
	if err != nil {
		return wrong("msg: %v", err)
	}
	p, err := newPost(a.kind, said)
	if err != nil {
		return err
	}
	subscribers, err := c.dialect.relay.publish(absolute(topic), a, p)
	unheard := subscribers == 0 && !a.latch
	if unheard && !a.unheard {
		c.status(m.id(), levelWarning, wrong("topic %s has no subscriber at this broker", shown))
	}
	a.unheard = unheard
	return err
}

// deliver writes the messages that other clients have published. mu is held.
func (c *client) deliver(to clientapi.Messages) {
	mail := c.dialect.relay.collect(c)
	if mail.dropped > 0 {
		text := fmt.Sprintf("%d messages of client topics were dropped: overflow", mail.dropped)
		c.writeError(to, nil, &problem{message: text})
	}
	for _, l := range mail.letters {
		s := l.to
		if len(s.subs) == 0 || s.topic != nil {
			continue
		}
		err := c.mayGet(s, l.kind)
		if err == nil {
			c.say(to, s, s.encoding(), l.bodies[s.encoding()])
		} else if !s.refused {
			c.writeError(to, nil, err)
		}
		s.refused = err != nil
	}
}

func (c *client) mayGet(s *stream, kind *messages.Type) error {
	switch {
	case !c.mayListen():
		return wrong("topic %s: forbidden; expected a token that may subscribe to all robots", s.name)
	case s.kind != kind:
		return wrong("topic %s is %s, not %s", s.name, kind.Name, s.kind.Name)
	}
	return nil
}

package bags

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"callboard/bridge/extensions/ros/rosbag"
	"callboard/bridge/extensions/ros/toplayer"
	"callboard/bridge/recording"
	"callboard/internal/problem"
	"callboard/internal/rosdef"
	"callboard/internal/sorting"
	"callboard/player"
)

// messageType returns the type of a topic, or why it cannot be decoded.
func (b *bag) messageType(t *rosbag.Topic) (*rosdef.Type, error) {
	if t.Encoding != rosdef.ROS1 && t.Encoding != rosdef.CDR {
		return nil, fmt.Errorf("the encoding is %q, expected ros1 or cdr", t.Encoding)
	}
	// A condition reads one type for a name, and would miss the other messages.
	if sent := b.sent[t.Name]; len(sent) > 1 {
		return nil, fmt.Errorf("it has messages of both %s and %s, expected one type", sent[0].Type, sent[1].Type)
	}
	messageType, err := b.settings.Types.Resolve(t.Type, t.Encoding, t.Definition, nil)
	if err != nil || t.Definition != "" || t.Count == 0 {
		return messageType, err
	}
	// ROS distributions differ in a few built-in types.
	return b.settings.Types.Resolve(t.Type, t.Encoding, "", b.firstMessage(t).Data)
}

// describe completes the descriptions of a topic's new devices. It returns the
// topic's type, or nil if they have a Problem.
func (b *bag) describe(t *rosbag.Topic, devices []*player.Device) *rosdef.Type {
	messageType, err := b.types[keyOf(t)]()
	for _, d := range devices {
		if err != nil {
			d.Annotation.Topic.Problem = err.Error()
		} else {
			d.Annotation.Topic.Definition = messageType.Definition()
		}
	}
	return messageType
}

// firstMessage returns a topic's first readable message, which has no Topic if there is none.
func (b *bag) firstMessage(t *rosbag.Topic) rosbag.Message {
	in, err := b.acquire()
	if err != nil {
		return rosbag.Message{} // the main pass reports errors
	}
	defer b.release(in)
	in.Select(func(other *rosbag.Topic) bool { return keyOf(other) == keyOf(t) })
	for b.ctx.Err() == nil {
		m, err := in.Next()
		if !errors.As(err, new(*problem.Problem)) {
			m.Data = slices.Clone(m.Data)
			return m
		}
	}
	return rosbag.Message{}
}

// numberTopics gives each topic one device index in all files of a split bag.
func (g *bagGroup) numberTopics() map[topicKey]uint16 {
	var all []*rosbag.Topic
	for _, b := range g.bags {
		all = append(all, b.listed...)
	}
	sorting.SortStableFunc(all, func(a, b *rosbag.Topic) int { return cmp.Compare(a.Name, b.Name) })
	indexes := map[topicKey]uint16{}
	for _, t := range all {
		if _, found := indexes[keyOf(t)]; !found && len(indexes) <= math.MaxUint16 {
			indexes[keyOf(t)] = uint16(len(indexes))
		}
	}
	return indexes
}

// A deviceMaker makes a topic's devices for some of the robots.
type deviceMaker func(l *toplayer.Layout, t *toplayer.Topic, index uint16) []*player.Device

var (
	ownDevices     deviceMaker = (*toplayer.Layout).TopicDevices
	foreignDevices deviceMaker = (*toplayer.Layout).ForeignTopicDevices
)

// topicDevices returns new devices for a topic, without Definition or Problem.
func (b *bag) topicDevices(v *bagView, t *rosbag.Topic, makeDevices deviceMaker) []*player.Device {
	index, numbered := b.group.topicIndexes()[keyOf(t)]
	isUnusedType := t.Count == 0 && len(b.sent[t.Name]) > 0
	if !numbered || isUnusedType {
		return nil
	}
	return makeDevices(v.layout, v.topics[keyOf(t)], index)
}

func (b *bag) TopicDevices(describe func(*player.Topic) bool) ([]*player.Device, error) {
	return b.listTopicDevices(ownDevices, describe)
}

func (b *bag) ForeignTopicDevices(describe func(*player.Topic) bool) ([]*player.Device, error) {
	return b.listTopicDevices(foreignDevices, describe)
}

func (b *bag) listTopicDevices(makeDevices deviceMaker, describe func(*player.Topic) bool) (all []*player.Device, err error) {
	v, err := b.view(true)
	if err != nil {
		return nil, err
	}
	for _, t := range b.listed {
		devices := b.topicDevices(v, t, makeDevices)
		if slices.ContainsFunc(devices, func(d *player.Device) bool { return describe(d.Annotation.Topic) }) {
			b.describe(t, devices)
		}
		all = append(all, devices...)
	}
	return all, nil
}

// findClock chooses the clock of a bag without sensors: the stamps of the topic
// with the most messages. It returns that topic, or nil.
func (b *bag) findClock(v *bagView) *toplayer.Topic {
	v.clocked.Do(func() {
		if v.layout.HasSensors() {
			return
		}
		byCount := slices.Clone(b.listed)
		sorting.SortStableFunc(byCount, func(x, y *rosbag.Topic) int { return cmp.Compare(y.Count, x.Count) })
		for _, t := range byCount {
			messageType, err := b.types[keyOf(t)]()
			if err != nil || t.Count == 0 || !messageType.HasHeader() {
				continue
			}
			first := b.firstMessage(t)
			if stamp, _ := messageType.View(first.Data).Stamp(); stamp != 0 {
				v.clock = v.topics[keyOf(t)]
				v.layout.SetClock(v.clock, messageType, stamp, first.Time)
				return
			}
		}
	})
	return v.clock
}

func (b *bag) ClockTopic() string {
	v, err := b.view(true)
	if err != nil { // a Reader reports it
		return ""
	}
	if clock := b.findClock(v); clock != nil {
		return clock.Name
	}
	return ""
}

// Misfit returns the first message that a reader has found not to fit its topic's definition, or nil.
func Misfit(f *recording.File) *problem.Problem {
	b := bagOf(f)
	if b == nil {
		return nil
	}
	return b.misfit.Load()
}

package view

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"callboard/internal/rosdef"
	"callboard/player"
	"callboard/player/iface"
)

// maxShownMessage is the size in bytes of the largest message that a reading's JSON contains.
const maxShownMessage = 64 << 10

// TopicInput returns the name of a topic as an input, which is how a condition spells it.
func TopicInput(name string) string {
	return "topic(" + strconv.Quote(player.PlainTopicName(name)) + ")"
}

// TopicType returns the type of a topic's messages, or why they cannot be decoded.
func TopicType(t *player.Topic) (*rosdef.Type, error) {
	if t.Problem != "" {
		return nil, errors.New(t.Problem)
	}
	return rosdef.Parse(t.Type, t.Encoding, t.Definition)
}

// topicSchema is a topic with its parsed definition. It is immutable.
type topicSchema struct {
	topic *player.Topic
	typ   *rosdef.Type
	err   error
}

// Topic is one message of a ROS topic.
type Topic struct {
	Stamp

	schema    *topicSchema
	data      []byte
	validated bool
	err       error

	components *components // of diagnostics
}

// Message returns the message, or an error that names the topic. The first call validates it.
func (t *Topic) Message() (rosdef.Value, error) {
	if !t.validated {
		t.validated = true
		t.err = t.schema.err
		if t.err == nil {
			t.err = t.schema.typ.Validate(t.data)
		}
		if t.err != nil {
			t.err = fmt.Errorf("%s cannot be decoded: %w", TopicInput(t.schema.topic.Name), t.err)
		}
	}
	if t.err != nil {
		return rosdef.Value{}, t.err
	}
	return t.schema.typ.View(t.data), nil
}

// Size returns the bytes of the message, and of the statuses that it stands for. It is 0 for nil.
func (t *Topic) Size() int {
	if t == nil {
		return 0
	}
	statuses, _ := t.Components()
	const statusSize = 256 // about
	return len(t.data) + statusSize*len(statuses)
}

// appendFields appends the topic and its message as further members of a JSON object.
func (t *Topic) appendFields(dst []byte) []byte {
	dst = AppendString(append(dst, `,"topic":`...), t.schema.topic.Name)
	dst = AppendString(append(dst, `,"type":`...), t.schema.topic.Type)
	dst = appendInt(append(dst, `,"size":`...), len(t.data))
	message, err := t.Message()
	switch {
	case err != nil:
		return AppendString(append(dst, `,"error":`...), err.Error())
	case len(t.data) > maxShownMessage:
		return dst
	}
	return message.AppendJSON(append(dst, `,"message":`...))
}

// learnTopic names a topic's device after the topic. It drops the messages of another topic or type.
func (v *device) learnTopic(t *player.Topic) {
	if t != nil {
		v.input.NoteDelivery(&v.dev.Annotation)
	}
	if t == nil || v.schema != nil && v.schema.topic.Equal(t) {
		return
	}
	if v.schema != nil && isSameButForOwner(*v.schema.topic, *t) {
		v.input.Describe(t)
		v.schema = &topicSchema{topic: t, typ: v.schema.typ, err: v.schema.err}
		return
	}
	v.forget()
	v.name = TopicInput(t.Name)
	v.input.Name = v.name
	v.input.Describe(t)
	v.schema = &topicSchema{topic: t}
	v.schema.typ, v.schema.err = TopicType(t)
}

func isSameButForOwner(a, b player.Topic) bool {
	a.Foreign = b.Foreign
	return a == b
}

func (v *device) fillTopic(t *Topic, m player.Reading) bool {
	payload, ok := m.Payload.(*iface.TopicData)
	if ok {
		*t = Topic{schema: v.schema, data: append(t.data[:0], payload.Data...)}
		v.input.NoteMessage(payload.Data)
		v.takeComponents(t)
	}
	return ok
}

// Topics are the latest messages of a robot's topics. The zero value has none.
type Topics struct{ robot *Robot }

// Latest returns the latest message of a topic, or the one before it. It returns nil if there is none.
func (t Topics) Latest(name string, previous bool) *Topic {
	if t.robot == nil {
		return nil
	}
	for _, v := range t.robot.byKind[KindTopic] {
		if !v.schema.topic.HasName(name) {
			continue
		}
		latest := v.latest
		if previous {
			latest = v.previous
		}
		message, _ := latest.(*Topic)
		return message
	}
	return nil
}

// IsOtherTopic reports whether the arrival is a message of a topic that has none of the names.
func (a *Arrival) IsOtherTopic(names []string) bool {
	return a.Kind == KindTopic && !slices.ContainsFunc(names, a.View.(*Topic).schema.topic.HasName)
}

// HasTopic reports whether the source is the topic with an absolute or relative name.
func (s *Source) HasTopic(name string) bool {
	return s.Topic != "" && (&player.Topic{Name: s.Topic, Namespace: s.Namespace, Foreign: s.Foreign}).HasName(name)
}

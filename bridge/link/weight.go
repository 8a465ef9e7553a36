package link

import (
	"reflect"

	"callboard/bridge/link/sendqueue"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// weigh estimates what messages that wait hold in memory, in bytes. Of the
// messages that are many it is told by hand, since it costs the broker's time;
// of the others by deepSize.
func weigh(messages []api.Message) int {
	n := messageWeight
	for _, m := range messages {
		n += messageWeight + weighContent(m)
	}
	return n
}

// messageWeight is that of a frame or message with its place in the queue.
const messageWeight = 256

func weighContent(message api.Message) (n int) {
	switch m := message.(type) {
	case *api.NotifyMessage:
		n += weighReading(m.Reading)
		for i := range m.Hits {
			n += 128 + weighNames(m.Hits[i].Names)
		}
	case *api.ReplayMessage:
		for i := range m.Items {
			n += 128 + weighReading(m.Items[i].Reading) + weighNames(m.Items[i].Names)
		}
	case *api.SubscribeMessage:
		if m.Set != nil {
			n += deepSize(reflect.ValueOf(m.Set))
		}
	case *api.RoutedMessage:
		n += weighRouted(m)
	}
	return n
}

// weighRouted counts each reading of a snapshot once. Thousands of its states may share one.
func weighRouted(m *api.RoutedMessage) int {
	snapshot, isSnapshot := m.Body.(*api.Recalled)
	if !isSnapshot {
		return deepSize(reflect.ValueOf(m.Body))
	}
	n := 0
	var previous *api.Reading
	for i := range snapshot.States {
		state := &snapshot.States[i]
		n += 64 + len(state.Values)
		if state.Reading != previous {
			n += weighReading(state.Reading)
		}
		previous = state.Reading
	}
	return n
}

// newOutgoing weighs a frame. A writer that reorders keeps notifications and snapshots within QueueBytes
// itself, so a burst of them must not end the session before the writer has had its turn.
func (l *Links) newOutgoing(messages []api.Message) outgoing {
	o := outgoing{messages: messages, weight: messageWeight}
	sheds := l.cfg.Reorder && len(l.segments) == 0
	for _, m := range messages {
		weight := messageWeight + weighContent(m)
		o.weight += weight
		if sheds && sendqueue.CanShed(m) {
			o.sheddable += weight
		}
	}
	if o.sheddable == o.weight-messageWeight {
		o.sheddable = o.weight
	}
	return o
}

func weighReading(r *api.Reading) int {
	if r == nil {
		return 0
	}
	return 128 + len(r.JSON) + len(r.Messages)
}

func weighNames(names []protocol.Matched) int {
	n := 0
	for i := range names {
		n += 64 + len(names[i].Values)
	}
	return n
}

// deepSize is the memory of a value with all that it points to, about.
func deepSize(v reflect.Value) int {
	n := int(v.Type().Size())
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			n += deepSize(v.Elem())
		}
	case reflect.String:
		n += v.Len()
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return n + v.Len()
		}
		for i := range v.Len() {
			n += deepSize(v.Index(i))
		}
	case reflect.Map:
		for entries := v.MapRange(); entries.Next(); {
			n += deepSize(entries.Key()) + deepSize(entries.Value())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			n += deepSize(v.Field(i)) - int(v.Field(i).Type().Size())
		}
	}
	return n
}

func totalWeight(frames []outgoing) (weight int) {
	for i := range frames {
		weight += frames[i].weight
	}
	return weight
}

// isLong reports whether a frame takes more than a round on the wire.
func isLong(o *outgoing) bool {
	if o.weight <= maxRoundBytes {
		return false
	}
	bytes := 0
	for _, m := range o.messages {
		bytes += wireSize(m)
	}
	return bytes > maxRoundBytes
}

// wireSize estimates the bytes of a message on the link.
func wireSize(message api.Message) int {
	const each = 24 // of a message or hit, whose names are numbered
	n := each
	switch m := message.(type) {
	case *api.NotifyMessage:
		n += weighReading(m.Reading)
		for i := range m.Hits {
			n += each + sendqueue.NamesBytes(m.Hits[i].Names)
		}
	case *api.RoutedMessage:
		envelope := *m
		envelope.Body = nil
		n += deepSize(reflect.ValueOf(&envelope)) + weighRouted(m)
	case *api.RefreshMessage, *api.HeadMessage:
	default:
		n += deepSize(reflect.ValueOf(m))
	}
	return n
}

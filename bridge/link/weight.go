package link

import (
	"reflect"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// weigh estimates what messages that wait hold in memory, in bytes. Of the
// messages that are many it is told by hand, since it costs the broker's time;
// of the others by deepSize.
func weigh(messages []api.Message) int {
	const each = 256 // of a message with its place in the queue
	n := each
	for _, m := range messages {
		n += each
		switch m := m.(type) {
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
			n += deepSize(reflect.ValueOf(m.Body))
		}
	}
	return n
}

// weighIntake returns what a frame counts against QueueBytes until its writer takes it. A writer that
// reorders cuts replays down to that limit itself, so they must not end the session before.
func (l *Links) weighIntake(messages []api.Message) int {
	weight := weigh(messages)
	if l.cfg.Reorder && len(l.segments) == 0 && slices.ContainsFunc(messages, isReplay) {
		return min(weight, 2*maxRoundBytes) // it still counts as long
	}
	return weight
}

func isReplay(m api.Message) bool {
	_, is := m.(*api.ReplayMessage)
	return is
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
			n += each
			for _, name := range m.Hits[i].Names {
				n += len(name.Values)
			}
		}
	case *api.RefreshMessage, *api.HeadMessage:
	default:
		n += deepSize(reflect.ValueOf(m))
	}
	return n
}

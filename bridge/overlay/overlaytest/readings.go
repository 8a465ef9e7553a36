package overlaytest

import (
	"slices"
	"strconv"

	"callboard/bridge/overlay"
)

// numberOf returns a reading's number: its time tells it, whatever it carries.
func numberOf(r *overlay.Reading) string { return strconv.Itoa(int(r.Time)) }

// copied returns a reading as another broker, or a store, has it.
func copied(r *overlay.Reading) *overlay.Reading {
	return &overlay.Reading{Robot: r.Robot, Interface: r.Interface, Index: r.Index, Time: r.Time, JSON: r.JSON, Messages: r.Messages, Turn: r.Turn}
}

// clone returns a frame as the link's other end reads it: readings of its own.
func clone(messages []overlay.Message) []overlay.Message {
	if !slices.ContainsFunc(messages, carriesReadings) {
		return messages
	}
	readings := map[*overlay.Reading]*overlay.Reading{}
	own := func(r *overlay.Reading) *overlay.Reading {
		if r == nil {
			return nil
		}
		if readings[r] == nil {
			readings[r] = copied(r)
			readings[r].Arrived, readings[r].Roster = r.Arrived, r.Roster
		}
		return readings[r]
	}
	all := make([]overlay.Message, 0, len(messages))
	for _, m := range messages {
		switch m := m.(type) {
		case *overlay.NotifyMessage:
			all = append(all, &overlay.NotifyMessage{Reading: own(m.Reading), Hits: slices.Clone(m.Hits)})
		case *overlay.ReplayMessage:
			again := *m
			again.Items = slices.Clone(m.Items)
			for i := range again.Items {
				again.Items[i].Reading = own(again.Items[i].Reading)
			}
			all = append(all, &again)
		case *overlay.RoutedMessage:
			again := *m
			if s, is := m.Body.(*overlay.Salvaged); is {
				body := *s
				body.Item.Reading = own(s.Item.Reading)
				again.Body = &body
			}
			all = append(all, &again)
		default:
			all = append(all, m)
		}
	}
	return all
}

func carriesReadings(m overlay.Message) bool {
	switch m := m.(type) {
	case *overlay.NotifyMessage, *overlay.ReplayMessage:
		return true
	case *overlay.RoutedMessage:
		_, is := m.Body.(*overlay.Salvaged)
		return is
	}
	return false
}

package overlaytest

import (
	"slices"
	"strconv"

	"callboard/bridge/overlay/api"
)

// numberOf returns a reading's number: its time tells it, whatever it carries.
func numberOf(r *api.Reading) string { return strconv.Itoa(int(r.Time)) }

// copied returns a reading as another broker, or a store, has it.
func copied(r *api.Reading) *api.Reading {
	return &api.Reading{Robot: r.Robot, Interface: r.Interface, Index: r.Index, Time: r.Time, JSON: r.JSON, Messages: r.Messages, Turn: r.Turn, Trial: r.Trial}
}

// clone returns a frame as the link's other end reads it: readings of its own.
func clone(messages []api.Message) []api.Message {
	if !slices.ContainsFunc(messages, carriesReadings) {
		return messages
	}
	readings := map[*api.Reading]*api.Reading{}
	own := func(r *api.Reading) *api.Reading {
		if r == nil {
			return nil
		}
		if readings[r] == nil {
			readings[r] = copied(r)
			readings[r].Arrived, readings[r].Roster = r.Arrived, r.Roster
		}
		return readings[r]
	}
	all := make([]api.Message, 0, len(messages))
	for _, m := range messages {
		switch m := m.(type) {
		case *api.NotifyMessage:
			all = append(all, &api.NotifyMessage{Reading: own(m.Reading), Hits: slices.Clone(m.Hits)})
		case *api.ReplayMessage:
			again := *m
			again.Items = slices.Clone(m.Items)
			for i := range again.Items {
				again.Items[i].Reading = own(again.Items[i].Reading)
			}
			all = append(all, &again)
		case *api.RoutedMessage:
			again := *m
			if s, is := m.Body.(*api.Salvaged); is {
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

func carriesReadings(m api.Message) bool {
	switch m := m.(type) {
	case *api.NotifyMessage, *api.ReplayMessage:
		return true
	case *api.RoutedMessage:
		_, is := m.Body.(*api.Salvaged)
		return is
	}
	return false
}

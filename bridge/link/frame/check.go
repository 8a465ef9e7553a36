package frame

import (
	"callboard/bridge/overlay/api"
)

// check refuses messages that lack what the overlay takes for granted.
func (d *Decoder) check(m api.Message) {
	switch m := m.(type) {
	case *api.NotifyMessage:
		if m.Reading == nil {
			d.fail("a notification without a reading")
		}
	case *api.ReplayMessage:
		for i := range m.Items {
			d.checkItem(&m.Items[i])
		}
	case *api.KeptMessage:
		if m.Replay != nil && !isOneNotification(m.Replay.Items) {
			d.fail("a kept reading for a replay that is not one notification")
		}
	case *api.RoutedMessage:
		if s, is := m.Body.(*api.Salvaged); is {
			d.checkItem(&s.Item)
		}
	}
}

func (d *Decoder) checkItem(item *api.Item) {
	switch {
	case item.Kind < api.ItemNotification || item.Kind > api.ItemPassed:
		d.fail("an item of kind %d", item.Kind)
	case item.From > item.To:
		d.fail("an item from %d to %d", item.From, item.To)
	case item.Kind == api.ItemNotification && item.Reading == nil:
		d.fail("a notification without a reading")
	case item.Kind == api.ItemNotification && item.From != item.To:
		d.fail("a notification for the numbers %d to %d", item.From, item.To)
	}
}

func isOneNotification(items []api.Item) bool {
	return len(items) == 1 && items[0].Kind == api.ItemNotification && items[0].From == items[0].To
}

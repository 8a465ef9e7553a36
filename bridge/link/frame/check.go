package frame

import (
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// check refuses messages that lack what the overlay takes for granted.
func (d *Decoder) check(m api.Message) {
	switch m := m.(type) {
	case *api.NotifyMessage:
		if m.Reading == nil {
			d.fail("a notification without a reading")
		}
		for i := range m.Hits {
			d.checkValues(m.Hits[i].Names)
		}
	case *api.ReplayMessage:
		for i := range m.Items {
			d.checkItem(&m.Items[i])
		}
	case *api.KeptMessage:
		d.checkKept(m)
	case *api.RoutedMessage:
		d.checkRouted(m)
	}
}

func (d *Decoder) checkKept(m *api.KeptMessage) {
	for i := range m.Hits {
		d.checkValues(m.Hits[i].Names)
	}
	switch {
	case m.Replay == nil:
	case isOneNotification(m.Replay.Items):
		d.checkValues(m.Replay.Items[0].Names)
	default:
		d.fail("a kept reading for a replay that is not one notification")
	}
}

func (d *Decoder) checkRouted(m *api.RoutedMessage) {
	switch body := m.Body.(type) {
	case *api.Salvaged:
		d.checkItem(&body.Item)
	case *api.Recalled:
		for i := range body.States {
			d.checkObject(body.States[i].Values)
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
	d.checkValues(item.Names)
}

func (d *Decoder) checkValues(names []protocol.Matched) {
	for i := range names {
		d.checkObject(names[i].Values)
	}
}

// checkObject refuses a reading or selected values that an edge could not convert for its clients.
// Only their source broker stores objects, so a replay sends an intact copy.
func (d *Decoder) checkObject(object []byte) {
	if err := protocol.CheckObject(object); err != nil {
		d.fail("a malformed object: %v", err)
	}
}

func isOneNotification(items []api.Item) bool {
	return len(items) == 1 && items[0].Kind == api.ItemNotification && items[0].From == items[0].To
}

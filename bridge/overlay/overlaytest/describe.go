package overlaytest

import (
	"fmt"
	"reflect"
	"strings"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// shown writes a client's word: lab:c is a token's.
func shown(word string) string { return strings.Replace(word, "\x00", ":", 1) }

func describeKey(k api.Key) string {
	return fmt.Sprintf("%s/%d→%s.%d", shown(k.Client), k.Session.Attachment, k.Source, int64(k.Stamp)%100_000_000_000)
}

func describeEpoch(e api.Epoch) string {
	return fmt.Sprintf("%d@%s.%d", e.Attachment, e.Edge, e.Revision%100_000_000_000)
}

func describeInput(in api.Input) string {
	switch in := in.(type) {
	case *api.FrameReceived:
		return fmt.Sprintf("from %s: %s", in.Neighbour, describeAll(in.Messages))
	case *api.Hello:
		var nums, subs []string
		for _, word := range sortedKeys(in.Num) {
			nums = append(nums, fmt.Sprintf("%s=%d", word, in.Num[word]))
		}
		for _, s := range in.Subscriptions {
			subs = append(subs, s.ID+":"+s.Condition)
		}
		attachment := uint64(0)
		if in.Attachment != nil {
			attachment = *in.Attachment
		}
		text := fmt.Sprintf("hello %s%s attachment %d session %q num %v subscriptions %v", in.Owner, in.Client, attachment, in.Session, nums, subs)
		if in.Away != nil {
			text += fmt.Sprintf(" away %v belief %v", *in.Away, in.Belief)
		}
		return text
	case *api.RobotState:
		return fmt.Sprintf("robot %s is %s", in.Robot, in.State)
	case *api.Matched:
		text := fmt.Sprintf("matched %s", numberOf(in.Reading))
		for _, h := range in.Hits {
			text += fmt.Sprintf(" %d by %d", h.Handle, h.Set)
			for _, n := range h.Names {
				if text += " " + n.ID; n.State != nil {
					text += fmt.Sprintf("=%v", *n.State)
				}
			}
		}
		return text
	case *api.Ack:
		return fmt.Sprintf("ack %s %d", in.Source, in.Num)
	case *api.LinkUp:
		return fmt.Sprintf("link up %s", in.Neighbour)
	case *api.LinkCosts:
		var all []string
		for _, l := range in.Links {
			all = append(all, fmt.Sprintf("link with %s costs %d", l.Neighbour, l.Cost))
		}
		return strings.Join(all, ", ")
	case *api.LinkDown:
		return fmt.Sprintf("link down %s", in.Neighbour)
	case *api.Subscribe:
		return fmt.Sprintf("subscribe %s %s", in.Subscription.ID, in.Subscription.Condition)
	case *api.Update:
		return fmt.Sprintf("update %s %s", in.Subscription.ID, in.Subscription.Condition)
	case *api.Unsubscribe:
		return fmt.Sprintf("unsubscribe %s", in.ID)
	case *api.Installed:
		return fmt.Sprintf("installed %d %d", in.Handle, in.Set)
	case *api.RequestTask, *api.Serve, *api.Unserve, *api.DoneTask, *api.CancelTask, *api.AckTask, *api.Executed, *api.Disconnected:
		return fieldsOf(in)
	case *api.Restore:
		return fmt.Sprintf("restore %d records", len(in.Records))
	}
	return strings.TrimPrefix(fmt.Sprintf("%T", in), "*api.")
}

func describeOutput(out api.Output) string {
	switch o := out.(type) {
	case *api.Frame:
		return fmt.Sprintf("to %v: %s", o.To, describeAll(o.Messages))
	case *api.Notify:
		return fmt.Sprintf("notify %s #%d skipped %d reading %s %v", o.Source, o.Seq, o.Skipped, numberOf(o.Reading), ids(o.Subscriptions))
	case *api.Send:
		switch m := o.Message.(type) {
		case *protocol.Gap:
			to := "end, next " + m.Next
			if m.To != nil {
				to = fmt.Sprint(*m.To)
			}
			return fmt.Sprintf("gap %s %d…%s %s", m.Source, m.From, to, m.Why)
		case *protocol.Subscribed:
			return fmt.Sprintf("subscribed %s %v robots %d %s", m.ID, m.Sources, m.Robots, m.Warning)
		case *protocol.Robot:
			return fmt.Sprintf("robot %s %s", m.Name(), m.State)
		case *protocol.Seen:
			return fmt.Sprintf("seen %v %v", m.Seen, m.Incarnations)
		case *protocol.Error:
			return fmt.Sprintf("error %s %s", m.Code, m.Message)
		}
		return fmt.Sprintf("%T", o.Message)
	case *api.Install:
		return fmt.Sprintf("install %d set %d", o.Handle, o.Set)
	}
	return strings.TrimPrefix(fmt.Sprintf("%T", out), "*api.")
}

func ids(names []protocol.Matched) (all []string) {
	for _, n := range names {
		id := n.ID
		if n.State != nil {
			id += fmt.Sprintf("=%v", *n.State)
		}
		all = append(all, id)
	}
	return all
}

func describeAll(messages []api.Message) string {
	var all []string
	for _, m := range messages {
		all = append(all, Describe(m))
	}
	return strings.Join(all, "; ")
}

// describeBulletin lists what has changed: "r1" a robot that is new or has changed,
// "-r1" one that is withdrawn; "r1:up" and "r1:away" what has become of one.
func describeBulletin(m *api.BulletinMessage) string {
	text := fmt.Sprintf("bulletin of %s ", m.Broker)
	if m.From > 0 {
		text += fmt.Sprintf("%d to ", m.From%100_000_000_000)
	}
	text += fmt.Sprint(m.Version % 100_000_000_000)
	for i := range m.Robots {
		text += " " + m.Robots[i].Robot
	}
	for _, name := range m.Withdrawn {
		text += " -" + name
	}
	for i := range m.States {
		state := ":away"
		if m.States[i].Up {
			state = ":up"
		}
		text += " " + m.States[i].Robot + state
	}
	for _, name := range m.Forgotten {
		text += " -" + name + ":"
	}
	for i := range m.Clients {
		text += fmt.Sprintf(" %s@%d", shown(m.Clients[i].Client), m.Clients[i].Attachment)
	}
	for _, client := range m.Left {
		text += " -" + shown(client) + "@"
	}
	return text
}

// fieldsOf writes a type's name and its fields.
func fieldsOf(v any) string {
	name := strings.TrimPrefix(strings.TrimPrefix(fmt.Sprintf("%T", v), "*api."), "*protocol.")
	return fmt.Sprintf("%s%+v", name, reflect.ValueOf(v).Elem())
}

// Describe writes a message between brokers as a line.
func Describe(m api.Message) string {
	switch m := m.(type) {
	case *api.QueuesMessage:
		return fieldsOf(m)
	case *api.SubscribeMessage:
		text := fmt.Sprintf("subscribe %s %s num %d path %v", describeKey(m.Key), describeEpoch(m.Epoch), m.Num, m.Path)
		if m.Set != nil {
			text += " with set"
			if !m.Set.Whole {
				text = strings.TrimSuffix(text, "set") + "change"
			}
		}
		if m.Missing != nil {
			text += fmt.Sprintf(" missing %d…%d", m.Missing.From, m.Missing.To)
		}
		return text
	case *api.RefreshMessage:
		return fmt.Sprintf("refresh %s %s num %d", describeKey(m.Key), describeEpoch(m.Epoch), m.Num)
	case *api.ForkMessage:
		return fmt.Sprintf("fork %s after %d", describeKey(m.Key), m.From.Seq)
	case *api.HeadMessage:
		return fmt.Sprintf("head %s %d", describeKey(m.Key), m.Last)
	case *api.UnsubscribeMessage:
		return fmt.Sprintf("unsubscribe %s path %v", describeKey(m.Key), m.Path)
	case *api.GoneMessage:
		return fmt.Sprintf("gone %s stamp %d", describeKey(m.Key), int64(m.Stamp)%100_000_000_000)
	case *api.NotifyMessage:
		var hits []string
		for _, h := range m.Hits {
			hits = append(hits, fmt.Sprintf("%s #%d %v", describeKey(h.Key), h.Seq, ids(h.Names)))
		}
		return fmt.Sprintf("notify reading %s: %s", numberOf(m.Reading), strings.Join(hits, ", "))
	case *api.FetchMessage:
		return fmt.Sprintf("fetch %s %s num %d", describeKey(m.Key), describeEpoch(m.Epoch), m.Num)
	case *api.ReplayMessage:
		var items []string
		for _, it := range m.Items {
			switch it.Kind {
			case api.ItemNotification:
				items = append(items, fmt.Sprintf("#%d", it.From))
			case api.ItemGap:
				items = append(items, fmt.Sprintf("gap %d…%d", it.From, it.To))
			default:
				items = append(items, fmt.Sprintf("passed %d…%d", it.From, it.To))
			}
		}
		text := fmt.Sprintf("replay %s %v", describeKey(m.Key), items)
		if m.Last {
			text += " last"
		}
		return text
	case *api.EventMessage:
		return "event " + describeKey(m.Key)
	case *api.BrokenMessage:
		return "broken " + describeKey(m.Key)
	case *api.LinkState:
		if len(m.Costs) > 0 {
			return fmt.Sprintf("state of %s %v, which cost %v", m.Broker, m.Neighbours, m.Costs)
		}
		return fmt.Sprintf("state of %s %v", m.Broker, m.Neighbours)
	case *api.BulletinMessage:
		return describeBulletin(m)
	case *api.KnownMessage:
		text := "knows"
		if m.All {
			text += " only"
		}
		for _, k := range m.Brokers {
			text += fmt.Sprintf(" %s.%d", k.Broker, k.Version%100_000_000_000)
		}
		return text
	case *api.RoutedMessage:
		switch body := m.Body.(type) {
		case *api.Watch:
			if body.Of != "" {
				return fmt.Sprintf("watch to %s of %s", m.To, body.Of)
			}
			return fmt.Sprintf("watch to %s from version %d", m.To, body.Version)
		case *api.Robots:
			text := fmt.Sprintf("robots to %s, version %d to %d", m.To, body.From, body.Version)
			if body.Of != "" {
				text = fmt.Sprintf("robots of %s to %s, version %d", body.Of, m.To, body.Version)
			}
			for _, a := range body.Robots {
				text += fmt.Sprintf(" %s up=%v gone=%d", a.Robot, a.Up, a.Gone)
			}
			return text
		case *api.Salvaged:
			return fmt.Sprintf("salvaged to %s: %s %d…%d", m.To, describeKey(body.Key), body.Item.From, body.Item.To)
		case *api.Told:
			return fmt.Sprintf("told to %s of %s under %d: blind=%v named %v", m.To, body.Client, body.Attachment, body.Blind, body.Named)
		}
		if name := fmt.Sprintf("%T", m.Body); strings.HasPrefix(name, "*api.Task") {
			return fmt.Sprintf("%s to %s", fieldsOf(m.Body), m.To)
		}
		return strings.ToLower(strings.TrimPrefix(fmt.Sprintf("%T to %s", m.Body, m.To), "*api."))
	}
	return fmt.Sprintf("%T", m)
}

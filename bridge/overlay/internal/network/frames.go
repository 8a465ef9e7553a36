package network

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// Tell puts a message into the frame of this step to a neighbour. To one whose
// link is down it is lost.
func (b *Network) Tell(to api.BrokerID, m api.Message) {
	if _, up := b.topology.Session(to); !up {
		b.Stats.Undeliverable++
		return
	}
	frame := b.frames[to]
	if len(frame) > 0 && joined(frame[len(frame)-1], m) {
		return
	}
	countMessage(b.Stats, m)
	b.frames[to] = append(frame, m)
}

// joined puts the mark that ends a fetch to the items before it, and a key's
// hit to those of the same reading.
func joined(last, m api.Message) bool {
	switch m := m.(type) {
	case *api.ReplayMessage:
		before, ok := last.(*api.ReplayMessage)
		if ok && m.Last && len(m.Items) == 0 && before.Key == m.Key && !before.Last {
			before.Last, before.ID = true, m.ID
			return true
		}
	case *api.NotifyMessage:
		before, ok := last.(*api.NotifyMessage)
		if ok && before.Reading == m.Reading {
			before.Hits = append(before.Hits, m.Hits...)
			return true
		}
	}
	return false
}

// Flush puts out the frames of this step. What is the same to several
// neighbours, as a link state is, is one frame.
func (b *Network) Flush() {
	b.followFrames()
	if len(b.frames) == 0 {
		return
	}
	first := len(b.Outputs())
	for _, id := range b.topology.Neighbours() {
		messages := b.frames[id]
		if len(messages) == 0 {
			continue
		}
		b.Stats.Frames++
		session, _ := b.topology.Session(id)
		to := api.Link{Neighbour: id, Session: session}
		if same := sameFrame(b.Outputs()[first:], messages); same != nil {
			same.To = append(same.To, to)
			continue
		}
		strip(messages)
		made := &struct { // one allocation
			api.Frame
			to [1]api.Link
		}{api.Frame{Messages: messages, First: len(b.Outputs()) == first}, [1]api.Link{to}}
		made.To = made.to[:]
		b.Put(&made.Frame)
	}
	clear(b.frames)
}

// strip leaves out what no subscription behind the link wants: the reading if all
// select values or ask for messages, and the messages if none asks for them.
func strip(frame []api.Message) {
	for _, m := range frame {
		n, ok := m.(*api.NotifyMessage)
		if !ok {
			continue
		}
		wanted := func(by func([]protocol.Matched) bool) bool {
			return slices.ContainsFunc(n.Hits, func(h api.KeyHit) bool { return by(h.Names) })
		}
		json := n.Reading.JSON == nil || wanted(protocol.WantsReading)
		messages := n.Reading.Messages == nil || wanted(protocol.WantsMessages)
		if json && messages {
			continue
		}
		r := *n.Reading
		api.Disown(&r)
		if !json {
			r.JSON = nil
		}
		if !messages {
			r.Messages = nil
		}
		n.Reading = &r
	}
}

// FrameReceived takes what one step of a neighbour sent, as a whole.
func (b *Network) FrameReceived(in *api.FrameReceived) {
	if session, up := b.topology.Session(in.Neighbour); !up || session != in.Session {
		b.Stats.Undeliverable += uint64(len(in.Messages))
		return
	}
	for _, m := range in.Messages {
		b.take(in.Neighbour, m)
	}
}

func (b *Network) take(from api.BrokerID, m api.Message) {
	if !api.Counted(m, b.Now()) {
		b.Stats.Uncounted++
		return
	}
	switch m := m.(type) {
	case *api.NotifyMessage:
		b.onNotify(m)
	case *api.SubscribeMessage:
		b.onSubscribe(from, m)
	case *api.RefreshMessage:
		b.onRefresh(from, m)
	case *api.HeadMessage:
		b.Down(m.Key, m)
	case *api.ForkMessage:
		b.Down(m.Key, m)
	case *api.UnsubscribeMessage:
		b.UnsubscribeKey(from, m.Key, m.Path)
	case *api.GoneMessage:
		b.onGone(from, m)
	case *api.FetchMessage:
		b.onFetch(from, m)
	case *api.ReplayMessage:
		b.onReplay(from, m)
	case *api.EventMessage:
		b.Down(m.Key, m)
	case *api.BrokenMessage:
		b.learn(m.Link, from)
		if r := b.routes[m.Key]; r != nil && r.Up == from {
			b.broken(r, m.Link)
		}
	case *api.LinkState:
		b.learn(m, from)
	case *api.QueuesMessage:
		b.tasks.Hear(from, m)
	case *api.BulletinMessage, *api.KnownMessage:
		b.registry.Hear(from, m)
	case *api.RoutedMessage:
		b.onRouted(*m)
	}
}

func countMessage(s *api.Stats, m api.Message) {
	c := &s.Messages
	switch m.(type) {
	case *api.SubscribeMessage:
		c.Subscribe++
	case *api.RefreshMessage:
		c.Refresh++
	case *api.HeadMessage:
		c.Head++
	case *api.UnsubscribeMessage:
		c.Unsubscribe++
	case *api.GoneMessage:
		c.Gone++
	case *api.NotifyMessage:
		c.Notify++
	case *api.FetchMessage:
		c.Fetch++
	case *api.ReplayMessage:
		c.Replay++
	case *api.EventMessage:
		c.Event++
	case *api.BrokenMessage:
		c.Broken++
	case *api.LinkState:
		c.LinkState++
	case *api.BulletinMessage:
		c.Bulletin++
	case *api.KnownMessage:
		c.Known++
	case *api.QueuesMessage:
		c.Queues++
	case *api.RoutedMessage:
		c.Routed++
	}
}

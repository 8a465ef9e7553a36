package lan

import (
	"context"
	"fmt"
	"net"
	"time"

	"callboard/bridge/link"
	"callboard/bridge/link/multicast/socket"
	"callboard/bridge/overlay/api"
	"callboard/internal/heaptune"
)

// senderID is the highest, so that members dial.
const senderID = "sender"

// maxWaiting is how many bytes a sender lets wait. Nothing else holds it up; in a broker the
// clients' windows do.
const maxWaiting = 1 << 20

func memberID(number int) api.BrokerID { return api.BrokerID(fmt.Sprint("member", number)) }

// openLinks runs a broker's links on a segment, without the broker.
func (p *peer) openLinks() sendFunc {
	heaptune.TuneCollector(1 << 30)
	cfg := link.Config{
		Self: memberID(p.number), Neighbours: []link.Neighbour{{ID: senderID, Address: p.senderAddress()}}, Handler: p,
		Heartbeat: 5 * time.Second, // a session outlasts a stall
		Segments:  []link.Segment{{Group: must(socket.Open(socket.Config{Interface: p.device, Group: group})), Rate: p.bits, Slow: p.slow}},
	}
	if p.number == 0 {
		cfg.Self, cfg.Listener, cfg.Neighbours = senderID, must(net.Listen("tcp", p.senderAddress())), nil
		for i := range p.members {
			cfg.Neighbours = append(cfg.Neighbours, link.Neighbour{ID: memberID(i + 1)})
		}
	}
	links := must(link.New(cfg))
	go func() { check(links.Run(context.Background())) }()
	if p.number > 0 {
		return nil
	}
	until(10*time.Millisecond, func() bool { return links.Segments()[0].Members == p.members })
	return notifier(links)
}

// notifier returns what sends a message to all neighbours, as a reading that a client
// behind each of them wants.
func notifier(links *link.Links) sendFunc {
	const lookEvery = 64 << 10 // bytes
	var frame api.Frame
	for _, s := range links.Status() {
		frame.To = append(frame.To, api.Link{Neighbour: s.Neighbour.ID, Session: s.Session})
	}
	hit, sent := api.KeyHit{Key: api.Key{Client: "client", Source: senderID}}, 0
	return func(message []byte, more bool) {
		hit.Seq++
		reading := &api.Reading{Robot: "r0", Interface: "laser", JSON: append([]byte{'['}, message...)} // so that it looks neither packed nor like CBOR
		frame.Messages = []api.Message{&api.NotifyMessage{Reading: reading, Hits: []api.KeyHit{hit}}}
		links.Send(&frame)
		if sent += len(message); more && sent >= lookEvery {
			sent = 0
			until(time.Millisecond, func() bool { return links.Status()[0].Waiting+links.Segments()[0].Waiting < maxWaiting })
		}
	}
}

// Frame implements link.Handler.
func (p *peer) Frame(_ api.BrokerID, _ uint64, messages []api.Message) {
	for _, m := range messages {
		p.deliver(m.(*api.NotifyMessage).Reading.JSON[1:])
	}
}

// Up implements link.Handler.
func (*peer) Up(api.BrokerID, uint64) {}

// Down implements link.Handler. What the session had not brought counts as lost.
func (*peer) Down(api.BrokerID, uint64) {}

package gateway

import (
	"fmt"
	"log/slog"
	"math"

	"callboard/bridge/clientapi"
	"callboard/internal/concurrent"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// boardAddr is the device through which programs subscribe to conditions.
var boardAddr = player.Addr{Interf: player.InterfaceBlackboard}

const (
	boardGroup    = "callboard"       // the group whose keys are conditions
	blindGroup    = "callboard.blind" // has the same keys; its entries say why they are blind
	boardDriver   = "callboard"
	maxConditions = 256 // of one program
)

// Values of an entry that is text.
const (
	entryText       = 2
	entryTextString = 1
)

// board is blackboard:0 of a port, as Player programs know the interface: who
// subscribes to a key of the group callboard gets an UPDATE when the condition
// that the key is becomes true.
type board struct {
	broker clientapi.Broker
	robots []string       // of the port; none: all
	now    func() float64 // the port's time, in s
	log    *slog.Logger

	subscribers concurrent.Map // server.Client → *subscriber
}

// watched is a condition that a program has subscribed to.
type watched struct {
	key      string
	id       string
	calls    []*server.Call // to be answered once the broker has taken it; nil: it has
	taken    bool
	renewing bool                   // taken on an earlier connection, and not yet on this one
	latest   *iface.BlackboardEntry // nil: it was not true yet

	blindCauses      []protocol.BlindCause // none: it is not blind
	reportsBlindness bool                  // the program has subscribed to it in blindGroup
}

func newBoard(broker clientapi.Broker, robots []string, now func() float64, log *slog.Logger) *board {
	return &board{broker: broker, robots: robots, now: now, log: log}
}

// Devices lists the blackboard.
func (b *board) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: boardAddr.Interf, Index: boardAddr.Index, Driver: boardDriver}}
}

// Attach takes nothing: what there is to publish goes to single programs.
func (b *board) Attach(server.Publisher) {}

// Open and Close have nothing to do: Left says who goes.
func (b *board) Open(player.Addr) error { return nil }
func (b *board) Close(player.Addr)      {}

// Handles reports what is answered.
func (b *board) Handles(_ player.Addr, t player.Type, subtype uint8) bool {
	switch subtype {
	case iface.ReqBlackboardSubscribeToKey, iface.ReqBlackboardUnsubscribeFromKey, iface.ReqBlackboardGetEntry:
		return t == player.Request
	}
	return false
}

// Handle takes a request of a program.
func (b *board) Handle(c *server.Call) {
	entry, ok := c.Payload.(*iface.BlackboardEntry)
	if !ok || c.Header.Type != player.Request {
		c.Nack(nil)
		return
	}
	s := b.subscriberOf(c.Client())
	key := iface.GoString(entry.Key)
	switch group := iface.GoString(entry.Group); group {
	case boardGroup:
		s.handleCondition(key, c)
	case blindGroup:
		s.handleBlindness(key, c)
	default:
		s.logRefusal(key, fmt.Sprintf("the group is %.64q; expected %q or %q", group, boardGroup, blindGroup))
		c.Nack(nil)
	}
}

// handleCondition answers a request in boardGroup.
func (s *subscriber) handleCondition(key string, c *server.Call) {
	switch c.Header.Subtype {
	case iface.ReqBlackboardSubscribeToKey:
		s.subscribe(key, c)
	case iface.ReqBlackboardUnsubscribeFromKey:
		s.unsubscribe(key)
		c.Ack(nil)
	case iface.ReqBlackboardGetEntry:
		c.Ack(s.entry(key))
	default:
		s.refuseUnsupported(key, c)
	}
}

func (s *subscriber) refuseUnsupported(key string, c *server.Call) {
	s.logRefusal(key, "blackboard:0 supports only subscribe_to_key, unsubscribe_from_key and get_entry")
	c.Nack(nil)
}

// entry is what a program is told of the condition: "" until it was true. mu is
// held.
func (w *watched) entry() *iface.BlackboardEntry {
	if w.latest != nil {
		return w.latest
	}
	return newEntry(boardGroup, w.key, "", 0)
}

func newEntry(group, key, text string, time float64) *iface.BlackboardEntry {
	e := &iface.BlackboardEntry{Key: iface.CString(key), Group: iface.CString(group), Type: entryText, Subtype: entryTextString, Data: append([]byte(text), 0)}
	if time > 0 && time < math.MaxUint32 {
		whole, rest := math.Modf(time)
		e.TimestampSec, e.TimestampUsec = uint32(whole), uint32(min(math.Round(rest*1e6), 999_999))
	}
	return e
}

// subscriberOf returns a program's subscriber. Only the client's own goroutine calls it.
func (b *board) subscriberOf(client server.Client) *subscriber {
	if s, ok := b.subscribers.Load(client); ok {
		return s.(*subscriber)
	}
	log := b.log.With(slog.String("client", client.Address()))
	if len(b.robots) == 1 {
		log = log.With(slog.String("robot", b.robots[0]))
	}
	s := newSubscriber(b.broker, b.robots, b.now, client, log)
	s.start()
	b.subscribers.Store(client, s)
	return s
}

// Left ends the conditions of a program that closes the device.
func (b *board) Left(_ player.Addr, client server.Client) {
	if s, ok := b.subscribers.Load(client); ok {
		s.(*subscriber).unsubscribeAll()
	}
}

// Disconnected ends a program's subscriber, even if it never opened the device.
func (b *board) Disconnected(client server.Client) {
	if s, ok := b.subscribers.LoadAndDelete(client); ok {
		s.(*subscriber).stop()
	}
}

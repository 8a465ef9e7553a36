package gateway

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/clientapi"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// failingBroker can refuse a hello, at once or through the outbox.
type failingBroker struct {
	asked
	helloFails     atomic.Bool
	helloFailsLate atomic.Bool
	connections    atomic.Int64
	acknowledged   atomic.Uint64
}

func (b *failingBroker) Hello(_ context.Context, _ uint64, m protocol.Hello, _ clientapi.Grant) error {
	b.connections.Add(1)
	if b.helloFailsLate.Swap(false) {
		b.outbox().Send(&protocol.Error{Code: protocol.Overloaded, Message: "full"})
		b.outbox().Close(protocol.Overloaded, "full")
		return nil
	}
	if b.helloFails.Swap(false) {
		return &protocol.Problem{Code: protocol.Unavailable, Message: "not now"}
	}
	for _, s := range m.Subscriptions {
		b.outbox().Send(&protocol.Subscribed{ID: s.ID})
		if m.Blind {
			b.outbox().Send(&protocol.Blind{IDs: []string{s.ID}})
		}
	}
	return nil
}

func (b *failingBroker) Disconnect(uint64, clientapi.Ending) { b.connections.Add(-1) }

func (b *failingBroker) Ack(_ context.Context, _ uint64, m protocol.Ack) error {
	b.acknowledged.Store(m.Num)
	return nil
}

// pullProgram is a program in PULL mode that has the blackboard open.
type pullProgram struct {
	talk
	broker *failingBroker
	seq    uint64
}

func simulatePullProgram(t *testing.T, test func(*testing.T, *pullProgram)) {
	synctest.Test(t, func(t *testing.T) {
		broker := &failingBroker{asked: asked{calls: make(chan string, 100)}}
		pipe := server.NewPipeListener("gateway", 0)
		near, err := pipe.Dial(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		driver := newBoard(broker, nil, func() float64 { return 12.5 }, slog.New(slog.DiscardHandler))
		s, err := server.New(server.Config{Listener: pipe, Drivers: []server.Driver{driver}})
		if err != nil {
			t.Fatal(err)
		}
		done := make(chan error)
		go func() { done <- s.Run(t.Context()) }()
		t.Cleanup(func() { <-done })
		defer near.Close()
		if _, err := io.CopyN(io.Discard, near, player.BannerSize); err != nil {
			t.Fatal(err)
		}
		p := &pullProgram{talk: talk{t, near}, broker: broker}
		p.request(player.InterfacePlayer, player.PlayerDatamode, &iface.DeviceDatamodeReq{Mode: player.Pull})
		openBoard(&p.talk)
		test(t, p)
	})
}

func (p *pullProgram) next() player.Message {
	messages, err := player.SplitMessages(p.read())
	if err != nil {
		p.t.Fatal(err)
	}
	return messages[0]
}

func (p *pullProgram) request(interf player.Interface, subtype uint8, payload any) player.Type {
	raw, err := iface.AppendMessage(nil, player.Header{Addr: player.Addr{Interf: interf}, Type: player.Request, Subtype: subtype}, payload)
	if err != nil {
		p.t.Fatal(err)
	}
	p.send(raw)
	return p.next().Type
}

func (p *pullProgram) askBoard(subtype uint8, want player.Type) {
	p.t.Helper()
	entry := &iface.BlackboardEntry{Key: iface.CString("true"), Group: iface.CString(boardGroup)}
	if got := p.request(player.InterfaceBlackboard, subtype, entry); got != want {
		p.t.Fatalf("got %s, expected %s", got, want)
	}
	synctest.Wait()
}

func (p *pullProgram) addMatches(count int) {
	for range count {
		p.seq++
		p.broker.outbox().Notify(protocol.Notify{Source: "b1", Seq: p.seq, Subscriptions: []protocol.Matched{{ID: "k1"}}}, time.Time{})
	}
	synctest.Wait()
}

// expectOverflow reads a round, and checks the losses that its SYNCH reports.
func (p *pullProgram) expectOverflow(want uint32) {
	p.t.Helper()
	p.request(player.InterfacePlayer, player.PlayerData, nil)
	m := p.next()
	for m.Type != player.Synch {
		m = p.next()
	}
	var got uint32
	if m.Subtype == player.SynchOverflow {
		got = binary.BigEndian.Uint32(m.Body)
	}
	if got != want {
		p.t.Errorf("the SYNCH reports %d losses, expected %d", got, want)
	}
}

func TestSubscriberAcknowledgesOnGetEntry(t *testing.T) {
	simulatePullProgram(t, func(t *testing.T, p *pullProgram) {
		p.askBoard(iface.ReqBlackboardSubscribeToKey, player.Ack)
		for range 3 {
			p.addMatches(10)
			if p.broker.acknowledged.Load() == p.seq {
				t.Fatal("unread matches were acknowledged before the poll")
			}
			p.askBoard(iface.ReqBlackboardGetEntry, player.Ack)
			if got := p.broker.acknowledged.Load(); got != p.seq {
				t.Fatalf("%d matches were acknowledged, expected %d", got, p.seq)
			}
		}
	})
}

func TestSubscriberReportsLossesAsOverflow(t *testing.T) {
	simulatePullProgram(t, func(_ *testing.T, p *pullProgram) {
		p.askBoard(iface.ReqBlackboardSubscribeToKey, player.Ack)
		p.addMatches(maxUnread)
		time.Sleep(readPatience)
		p.addMatches(3)
		p.expectOverflow(3)
		last := p.seq + 5
		p.broker.outbox().Send(&protocol.Gap{Source: "b1", From: p.seq + 1, To: &last})
		p.expectOverflow(5)
		p.broker.outbox().Send(&protocol.Gap{Source: "b1", From: last + 1})
		p.expectOverflow(1)
		p.expectOverflow(0)
	})
}

func TestSubscriberDisconnectsAProgramThatLosesACondition(t *testing.T) {
	for name, fault := range map[string]func(*failingBroker){
		"hello fails": func(b *failingBroker) {
			b.helloFails.Store(true)
			b.outbox().Close(protocol.Unavailable, "restarting")
		},
		"hello fails late": func(b *failingBroker) {
			b.helloFailsLate.Store(true)
			b.outbox().Close(protocol.Unavailable, "restarting")
		},
		"condition is ended": func(b *failingBroker) {
			b.outbox().Send(&protocol.Error{ID: "k1", Code: protocol.TooCostly})
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulatePullProgram(t, func(t *testing.T, p *pullProgram) {
				p.askBoard(iface.ReqBlackboardSubscribeToKey, player.Ack)
				fault(p.broker)
				if _, err := p.nc.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
					t.Errorf("got %v, expected a closed connection", err)
				}
			})
		})
	}
}

func TestSubscriberKeepsAProgramWhoseConditionIsRenewed(t *testing.T) {
	simulatePullProgram(t, func(_ *testing.T, p *pullProgram) {
		p.askBoard(iface.ReqBlackboardSubscribeToKey, player.Ack)
		p.broker.outbox().Close(protocol.Unavailable, "restarting")
		synctest.Wait()
		p.broker.outbox().Send(&protocol.Error{Message: "unrelated"})
		p.broker.outbox().Send(&protocol.Error{ID: "k1", Code: protocol.BadCondition, Message: "failed on one reading"})
		p.addMatches(1)
		p.expectOverflow(0)
	})
}

func TestSubscriberReconnectsAfterAFailedHello(t *testing.T) {
	simulatePullProgram(t, func(t *testing.T, p *pullProgram) {
		p.broker.helloFails.Store(true)
		for want, reply := range []player.Type{player.Nack, player.Ack} {
			p.askBoard(iface.ReqBlackboardSubscribeToKey, reply)
			if got := p.broker.connections.Load(); got != int64(want) {
				t.Errorf("%d connections after the %s, expected %d", got, reply, want)
			}
		}
	})
}

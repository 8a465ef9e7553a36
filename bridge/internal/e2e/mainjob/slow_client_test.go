package mainjob

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/internal/unsent"
	"callboard/subscribe/protocol"
)

// slowClientSite is a broker with the robot r0, and a host that reaches it at 160 kbit/s.
type slowClientSite struct {
	*rig.Rig
	broker *rig.Broker
	far    *rig.Host
	near   *callboard.Client // on a fast link

	detachments   atomic.Int64 // of the far client, as are the notifications
	notifications atomic.Int64
}

func newSlowClientSite(t *testing.T) *slowClientSite {
	r := rig.Of(t)
	s := &slowClientSite{Rig: r, far: r.NewHost()}
	s.broker = r.Broker("b", r.Player(&rig.Robot{}).Table("r0"))
	s.broker.AwaitRobots(1)
	s.far.Cable.SetPath(s.broker.Cable, memnet.Path{Kbit: 160, Delay: 20 * time.Millisecond})
	s.near = r.Client(s.broker)
	return s
}

// connectFar returns a client on the slow link. Its writes block, as those to a real socket do.
func (s *slowClientSite) connectFar() *callboard.Client {
	dial := func(ctx context.Context, _, address string) (net.Conn, error) {
		conn, err := s.far.Dial(ctx, address)
		if err != nil {
			return nil, err
		}
		return unsent.Limit(conn), nil
	}
	client, err := s.far.Connect(s.Context(), callboard.Config{Brokers: []string{s.broker.URL}, Dial: dial})
	s.Must(err)
	s.Cleanup(client.Close)
	go func() {
		for event := range client.Events() {
			s.countEvent(event)
		}
	}()
	return client
}

func (s *slowClientSite) countEvent(event callboard.Event) {
	switch e := event.(type) {
	case *callboard.Detached:
		s.detachments.Add(1)
	case *callboard.Notification:
		if want := s.notifications.Add(1); e.Seq != uint64(want) {
			s.Errorf("notification %d arrived in place of %d", e.Seq, want)
		}
	case *callboard.Gap, *callboard.Fault:
		s.Errorf("unexpected event %+v", e)
	}
}

// serveAnswers answers each task of the queue "q" with so many bytes.
func (s *slowClientSite) serveAnswers(bytes int) {
	_, err := s.near.Serve("q", func(context.Context, *callboard.Task) (any, error) {
		return strings.Repeat("x", bytes), nil
	})
	s.Must(err)
	time.Sleep(time.Second)
}

const backlogReadings = 100 // 20 s of the slow link

func (s *slowClientSite) publishBacklog() {
	reading := callboard.Reading{Robot: "oven", Fields: map[string]any{"heat": 1}}
	for i := range 15 {
		reading.Fields[fmt.Sprint("text", i)] = strings.Repeat("x", 250)
	}
	for range backlogReadings {
		s.Must(s.near.Publish(s.Context(), reading))
	}
}

func TestLongMessageCrossesASlowClientLink(t *testing.T) {
	for name, size := range map[string]struct{ request, answer int }{
		"answer":  {answer: 120_000},
		"request": {request: 900_000},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				s := newSlowClientSite(t)
				s.serveAnswers(size.answer)
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				request := callboard.Request{Queue: "q", Body: strings.Repeat("x", size.request), TTL: time.Minute}
				answer, err := s.connectFar().Request(ctx, request)
				s.Must(err)
				if len(answer) != size.answer+len(`""`) || s.detachments.Load() != 0 {
					t.Errorf("got %d bytes after %d reconnects, want %d after none", len(answer), s.detachments.Load(), size.answer)
				}
			})
		})
	}
}

func TestClientNoticesALinkThatDiesWithinAMessage(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newSlowClientSite(t)
		s.serveAnswers(120_000)
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		_, err := s.connectFar().Request(ctx, callboard.Request{Queue: "q"})
		if err == nil || s.detachments.Load() != 0 {
			t.Fatalf("the request ended with %v after %d reconnects, want a timeout and none", err, s.detachments.Load())
		}
		s.far.Cable.SetPath(s.broker.Cable, memnet.Path{Delay: 10 * time.Second})
		time.Sleep(3200 * time.Millisecond)
		if s.detachments.Load() != 1 {
			t.Error("the client is still attached after three heartbeats of silence")
		}
	})
}

func TestRepliesOvertakeAClientsBacklog(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newSlowClientSite(t)
		s.serveAnswers(1)
		client := s.connectFar()
		_, err := client.Subscribe(t.Context(), callboard.Subscription{ID: "heat", Condition: "custom.heat > 0", Robots: []string{"oven"}})
		s.Must(err)
		s.publishBacklog()
		timeCall := func(name string, limit time.Duration, call func() error) {
			began := time.Now()
			s.Must(call())
			if took := time.Since(began); took > limit {
				t.Errorf("%s took %v, want at most %v", name, took, limit)
			}
		}
		stop := func() error {
			_, err := client.Command(t.Context(), callboard.Command{Robot: "r0", Name: "stop"})
			return err
		}
		timeCall("the first stop", 2*time.Second, stop)
		for range 3 {
			timeCall("stop", time.Second, stop)
			timeCall("publish", time.Second, func() error {
				return client.Publish(t.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": 1}})
			})
			timeCall("request", time.Second, func() error {
				_, err := client.Request(t.Context(), callboard.Request{Queue: "q"})
				return err
			})
		}
		if s.notifications.Load() == backlogReadings {
			t.Error("the backlog ended before the calls")
		}
		s.Until("the backlog has arrived", func() bool { return s.notifications.Load() == backlogReadings })
	})
}

func TestPongOvertakesABacklogButUnsubscribeDoesNot(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newSlowClientSite(t)
		url := "ws" + strings.TrimPrefix(s.broker.URL, "http") + "/ws"
		socket, _, err := s.far.WebSocket(protocol.Subprotocol).DialContext(t.Context(), url, nil)
		s.Must(err)
		defer socket.Close()
		send := func(text string) { s.Must(socket.WriteMessage(websocket.TextMessage, []byte(text))) }
		notifications := 0
		readUntil := func(op, id string) {
			for {
				_, text, err := socket.ReadMessage()
				s.Must(err)
				var m struct{ Op, ID string }
				s.Must(json.Unmarshal(text, &m))
				if m.Op == op && m.ID == id {
					return
				}
				if m.Op == protocol.OpNotify {
					notifications++
				}
			}
		}
		send(`{"op":"hello","client":"far"}`)
		send(`{"op":"subscribe","id":"heat","condition":"custom.heat > 0","robots":["oven"]}`)
		readUntil(protocol.OpSubscribed, "heat")
		s.publishBacklog()
		time.Sleep(2 * time.Second)

		pingedAt := time.Now()
		roundTrip := time.Hour
		socket.SetPongHandler(func(string) error {
			roundTrip = time.Since(pingedAt)
			return nil
		})
		s.Must(socket.WriteMessage(websocket.PingMessage, nil))
		send(`{"op":"unsubscribe","id":"heat"}`)
		readUntil(protocol.OpReply, "heat")
		if roundTrip > time.Second {
			t.Errorf("the pong took %v, want at most 1 s", roundTrip)
		}
		if notifications != backlogReadings {
			t.Errorf("unsubscribe was answered after %d notifications, want all %d", notifications, backlogReadings)
		}
	})
}

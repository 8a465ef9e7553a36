package push

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/gorilla/websocket"

	"callboard/bridge/push/callboardv1"
	"callboard/subscribe/protocol"
)

func TestAnswersOvertakeInOrderUpToABarrier(t *testing.T) {
	speaker := callboardv1.New(1).Attach(t.Context(), nil, "").(overtakingSpeaker)
	accepted := &protocol.Accepted{Key: "k"}
	progress := &protocol.Progress{Key: "k"}
	reply := &protocol.Reply{Key: "k"}
	goal := &protocol.Goal{Robot: "r0"}
	for name, tt := range map[string]struct{ taken, queued, want []any }{
		"task":    {taken: []any{accepted}, queued: []any{progress, reply}, want: []any{accepted, progress, reply}},
		"goal":    {taken: []any{goal, reply}, want: []any{goal, reply}},
		"others":  {taken: []any{&protocol.Subscribed{}, &protocol.Gap{}, &protocol.Robot{}, &protocol.Error{}, &protocol.Task{}}},
		"welcome": {taken: []any{&protocol.Welcome{}}, queued: []any{reply}},
		"term":    {taken: []any{accepted}, queued: []any{&protocol.Heartbeat{Term: 2}, reply}, want: []any{accepted}},
	} {
		o, _ := testOutbox()
		enqueue := func(messages []any) {
			for _, m := range messages {
				o.Notify(protocol.Notify{}, time.Time{})
				o.push(item{message: m})
			}
		}
		enqueue(tt.taken)
		b, _ := o.take()
		enqueue(tt.queued)
		var got []any
		for answer := o.takeAnswer(b.queue, speaker); answer != nil; answer = o.takeAnswer(b.queue, speaker) {
			got = append(got, answer)
		}
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestLongMessagesAreAnnouncedOnRequest(t *testing.T) {
	for _, subprotocol := range []string{protocol.Subprotocol, protocol.SubprotocolCBOR} {
		for _, isAsked := range []bool{false, true} {
			t.Run(fmt.Sprint(subprotocol, " ", isAsked), func(t *testing.T) { testAnnouncements(t, subprotocol, isAsked) })
		}
	}
}

func testAnnouncements(t *testing.T, subprotocol string, isAsked bool) {
	s := start(t, Config{})
	c := s.dial(t, &websocket.Dialer{Subprotocols: []string{subprotocol}}, nil)
	kind := websocket.TextMessage
	hello := fmt.Appendf(nil, `{"op":"hello","client":"c","announce":%v}`, isAsked)
	if subprotocol == protocol.SubprotocolCBOR {
		kind = websocket.BinaryMessage
		hello = protocol.AppendCBOR(nil, hello)
	}
	if err := c.WriteMessage(kind, hello); err != nil {
		t.Fatal(err)
	}
	read := func() (text string, frameBytes int) {
		_ = c.SetReadDeadline(time.Now().Add(patience))
		gotKind, message, err := c.ReadMessage()
		if err != nil || gotKind != kind {
			t.Fatalf("read a message of type %d, want %d: %v", gotKind, kind, err)
		}
		frame := endFrame(append(beginFrame(nil), message...), 0, opText)
		return string(protocol.JSON(message)), len(frame)
	}
	read()
	sizes := []int{100, 120_000, 120_000, 4000, 20_000}
	for i, size := range sizes {
		reading := []byte(`{"text":"` + strings.Repeat("x", size) + `"}`)
		s.broker.out(1).NotifySoon(protocol.Notify{Source: "b1", Seq: uint64(i + 1), Reading: reading}, time.Time{})
	}
	s.broker.out(1).Flush()
	for i, size := range sizes {
		announcement := ""
		if isAsked && size >= longMessage {
			announcement, _ = read()
		}
		text, got := read()
		if !strings.Contains(text, fmt.Sprintf(`"seq":%d,`, i+1)) {
			t.Fatalf("got %.80s, want notification %d", text, i+1)
		}
		if want := fmt.Sprintf(`{"op":"announce","bytes":%d}`, got); announcement != "" && announcement != want {
			t.Errorf("got %s, want %s", announcement, want)
		}
	}
}

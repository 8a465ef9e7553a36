package push

import (
	"bytes"
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/gorilla/websocket"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/ros/foxglove"
	"callboard/bridge/extensions/ros/rosbridge"
	"callboard/bridge/extensions/ros/rosgraph"
)

// maskedFrame builds a client's final frame with a key of zeros.
func maskedFrame(first byte, payload []byte) []byte {
	frame := endFrame(append(beginFrame(nil), payload...), 0, first)
	frame[1] |= 0x80
	return slices.Insert(frame, len(frame)-len(payload), 0, 0, 0, 0)
}

func TestFrameErrorsThatTheLibraryAccepts(t *testing.T) {
	for name, frames := range map[string][]byte{
		"close with one byte":  maskedFrame(opClose, []byte{3}),
		"RSV1 on ping":         maskedFrame(rsv1Bit|opPing, nil),
		"RSV1 on pong":         maskedFrame(rsv1Bit|opPong, nil),
		"RSV1 on close":        maskedFrame(rsv1Bit|opClose, nil),
		"RSV1 on continuation": append([]byte{opText, 0x81, 0, 0, 0, 0, '{'}, maskedFrame(rsv1Bit, []byte("}"))...),
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t, Config{})
			c := s.dial(t, &websocket.Dialer{EnableCompression: true}, nil)
			all := slices.Concat(maskedFrame(opText, []byte(`{"op":"hello"}`)), frames, maskedFrame(opClose, nil))
			if _, err := c.NetConn().Write(all); err != nil {
				t.Fatal(err)
			}
			c.expect(welcome)
			c.closed(1002)
		})
	}
}

func FuzzFrameCheck(f *testing.F) {
	for _, repeats := range []uint16{0, 1, 63, 40000} {
		f.Add([]byte{0xc9, 0x81}, repeats, uint8(repeats))
	}
	f.Fuzz(func(t *testing.T, payload []byte, repeats uint16, step uint8) {
		if n, _ := new(frameCheck).scan(payload); n > len(payload) {
			t.Fatalf("passed %d of %d bytes", n, len(payload))
		}
		good := maskedFrame(rsv1Bit|opBinary, bytes.Repeat(payload[:min(len(payload), 4)], int(repeats)))
		var check frameCheck
		passed := 0
		for part := range slices.Chunk(slices.Concat(good, good, maskedFrame(opClose, []byte{3}), good), int(step)+1) {
			n, _ := check.scan(part)
			passed += n
		}
		if want := 2*len(good) + 1; passed != want || check.err == nil {
			t.Fatalf("passed %d bytes with error %v, want %d and an error", passed, check.err, want)
		}
	})
}

func TestSubprotocolsOnSeveralLines(t *testing.T) {
	c := start(t, Config{}).dial(t, &websocket.Dialer{}, http.Header{"Sec-Websocket-Protocol": {"chat", "other, callboard.v1"}})
	if got := c.Subprotocol(); got != "callboard.v1" {
		t.Errorf("subprotocol %q, want callboard.v1", got)
	}
}

func TestUpgradeAtRoot(t *testing.T) {
	broker := newFakeBroker()
	graph := rosgraph.New(rosgraph.Config{Broker: broker})
	s := start(t, Config{
		Broker: broker, Tokens: labTokens,
		Dialects:    map[string]clientapi.Dialect{"/rosbridge": rosbridge.New(graph, 10), "/foxglove": foxglove.New(graph, "callboard", 10, nil)},
		RunDialects: func(ctx context.Context) { _ = graph.Run(ctx) },
	})
	root := "ws://" + s.addr + "/?token="
	for _, c := range []struct {
		subprotocol, send, want string
	}{
		{"", `{"op":"call_service","service":"/rosapi/nodes"}`, `"service_response"`},
		{"foxglove.websocket.v1", `{"op":"unsubscribe","subscriptionIds":[]}`, `"serverInfo"`},
		{"callboard.v1", `{"op":"hello"}`, `"welcome"`},
	} {
		dialer := websocket.Dialer{Subprotocols: strings.Fields(c.subprotocol)}
		if _, response, err := dialer.Dial(root+"wrong", nil); response == nil || response.StatusCode != http.StatusUnauthorized {
			t.Fatalf("%q with a wrong token: %v, want status 401", c.subprotocol, err)
		}
		ws, _, err := dialer.Dial(root+"s3cret", nil)
		if err != nil {
			t.Fatalf("%q: %v", c.subprotocol, err)
		}
		defer ws.Close()
		peer := &client{Conn: ws, t: t}
		peer.send(c.send)
		if got := peer.next(); !strings.Contains(got, c.want) {
			t.Errorf("%q: got %s, want %s", c.subprotocol, got, c.want)
		}
	}
}

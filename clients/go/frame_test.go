package callboard

import (
	"bytes"
	"crypto/rand"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/gorilla/websocket"
)

// The WebSocket library reads what writeFrames writes, at each size where a frame changes.
func TestFrames(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ws, err := (&websocket.Upgrader{}).Upgrade(w, r, nil)
		if err != nil {
			return
		}
		defer ws.Close()
		for {
			kind, text, err := ws.ReadMessage()
			if err != nil || ws.WriteMessage(kind, text) != nil {
				return
			}
		}
	}))
	defer server.Close()
	ws, _, err := websocket.DefaultDialer.Dial("ws"+server.URL[len("http"):], nil)
	if err != nil {
		t.Fatal(err)
	}
	defer ws.Close()
	for _, size := range []int{0, 1, 125, 126, 1025, 1<<16 - 1, 1 << 16, maxFrame, maxFrame + 1, 2 * maxFrame, 1 << 20} {
		want := make([]byte, size)
		rand.Read(want)
		if err := writeFrames(ws.NetConn(), websocket.BinaryMessage, want); err != nil {
			t.Fatal(err)
		}
		if kind, got, err := ws.ReadMessage(); err != nil || kind != websocket.BinaryMessage || !bytes.Equal(got, want) {
			t.Fatalf("%d bytes came back as %d of kind %d; error: %v", size, len(got), kind, err)
		}
	}
}

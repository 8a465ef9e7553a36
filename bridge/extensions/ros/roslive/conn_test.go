package roslive

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/player/playertest"

	"github.com/gorilla/websocket"
)

func TestDialNamesTheCause(t *testing.T) {
	serve := func(handler http.HandlerFunc) string {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		return server.Listener.Addr().String()
	}
	greet := func(subprotocol, text string) string {
		return serve(func(w http.ResponseWriter, r *http.Request) {
			if socket, err := (&websocket.Upgrader{Subprotocols: []string{subprotocol}}).Upgrade(w, r, nil); err == nil {
				_ = socket.WriteMessage(websocket.TextMessage, []byte(text))
				socket.Close()
			}
		})
	}
	playerServer := serve(func(w http.ResponseWriter, _ *http.Request) {
		if socket, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_, _ = socket.Write([]byte("Player v.3.1.1\x00"))
			socket.Close()
		}
	})
	web := serve(http.NotFound)
	secure := roslivetest.New(t, roslivetest.Config{TLS: true}).URL
	cases := map[string]string{
		"ws://" + web:                         "HTTP 404",
		"wss://" + web:                        "does not use TLS",
		"ws://" + playerServer:                "does not speak WebSocket",
		"ws://" + greet("other", "{}"):        "may be rosbridge",
		"ws://" + greet(subprotocols[0], "?"): "expected the serverInfo",
		secure:                                "set ca_file",
	}
	cases["ws://"+playertest.RefusingAddress(t)] = "start foxglove_bridge"
	for address, want := range cases {
		if _, err := dialWith(context.Background(), dialTCP, address, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// channelCheck fails if a message has a channel that was not subscribed.
type channelCheck struct{ t *testing.T }

func (channelCheck) ChannelsChanged() {}
func (channelCheck) GraphChanged()    {}
func (channelCheck) Problem(error)    {}

func (h channelCheck) Message(m Message) {
	if m.Channel.Topic != "/scan" {
		h.t.Errorf("got a message of %q", m.Channel.Topic)
	}
}

func FuzzFrames(f *testing.F) {
	f.Add([]byte(`{"op":"advertise","channels":[{"id":2,"topic":"/a"},null]}`))
	f.Add([]byte(`{"op":"unadvertise","channelIds":[1,7]}`))
	f.Add([]byte(`{"op":"connectionGraphUpdate","publishedTopics":[{"name":"/a","publisherIds":["n"]}],"removedTopics":["/b"]}`))
	f.Add([]byte("\x01\x01\x00\x00\x0012345678data"))
	f.Add([]byte("\x021234567"))
	f.Fuzz(func(t *testing.T, frame []byte) {
		scan := &Channel{ID: 1, Topic: "/scan"}
		c := &Conn{channels: map[uint32]*Channel{1: scan}, subscriptions: map[uint32]*Channel{1: scan}, subscribed: map[uint32]uint32{1: 1}}
		textErr := c.takeText(frame, channelCheck{t})
		if c.takeBinary(frame, channelCheck{t}) == nil && textErr == nil {
			t.Error("the frame is valid both as text and as binary")
		}
	})
}

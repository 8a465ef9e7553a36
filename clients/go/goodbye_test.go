package callboard

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

// watchedConn calls a function before it closes.
type watchedConn struct {
	net.Conn
	beforeClose func()
}

func (c watchedConn) Close() error {
	c.beforeClose()
	return c.Conn.Close()
}

// A socket that is closed earlier fails the broker's next write. The broker then drops the
// goodbye unread, and keeps the subscriptions.
func TestCloseWaitsUntilBrokerHasReadGoodbye(t *testing.T) {
	var isRead atomic.Bool
	broker := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		upgrader := websocket.Upgrader{Subprotocols: []string{protocol.Subprotocol}}
		socket, err := upgrader.Upgrade(w, r, nil)
		if err != nil {
			return
		}
		defer socket.Close()
		socket.SetCloseHandler(func(code int, text string) error {
			isRead.Store(text == protocol.Goodbye)
			return socket.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(code, ""), time.Time{})
		})
		var hello protocol.Hello
		if err = socket.ReadJSON(&hello); err == nil {
			err = socket.WriteJSON(welcomeFor(hello, "one"))
		}
		for err == nil {
			_, _, err = socket.ReadMessage()
		}
	}))
	defer broker.Close()

	for range 20 { // an early close can lose the race with the broker
		isRead.Store(false)
		wasReadAtClose := sync.OnceValue(isRead.Load)
		dial := func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			return watchedConn{conn, func() { wasReadAtClose() }}, err
		}
		client, err := Dial(t.Context(), Config{Brokers: []string{"ws" + strings.TrimPrefix(broker.URL, "http")}, Dial: dial})
		if err != nil {
			t.Fatal(err)
		}
		client.Close()
		if !wasReadAtClose() {
			t.Fatal("the client closed its socket before the broker had read the goodbye")
		}
	}
}

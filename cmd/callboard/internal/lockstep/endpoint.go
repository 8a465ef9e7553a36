package lockstep

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gorilla/websocket"

	"callboard/subscribe/protocol"
)

// endpoint accepts WebSocket connections on loopback and queues their messages.
type endpoint struct {
	url     string
	inbox   chan message
	timeout time.Duration // of a write
	server  *http.Server
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// message is a client's message or, if closed is set, the end of its connection.
type message struct {
	from   *client
	body   []byte
	closed bool
}

func listen(ctx context.Context, timeout time.Duration) (*endpoint, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	e := &endpoint{url: "ws://" + listener.Addr().String() + "/ws", inbox: make(chan message, 16), timeout: timeout}
	ctx, e.cancel = context.WithCancel(ctx)
	e.server = &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { e.serve(ctx, w, r) }),
		// Counting starts on accept, so that close also waits for a handler that starts late.
		ConnState: func(_ net.Conn, state http.ConnState) {
			switch state {
			case http.StateNew:
				e.running.Add(1)
			case http.StateHijacked, http.StateClosed:
				e.running.Done()
			}
		},
	}
	e.running.Go(func() { _ = e.server.Serve(listener) })
	return e, nil
}

func (e *endpoint) close() {
	e.cancel()
	_ = e.server.Close()
	e.running.Wait()
}

func (e *endpoint) serve(ctx context.Context, w http.ResponseWriter, r *http.Request) {
	e.running.Add(1)
	defer e.running.Done()
	const offers = "Sec-Websocket-Protocol" // the library reads only its first line
	r.Header.Set(offers, strings.Join(r.Header.Values(offers), ","))
	upgrader := websocket.Upgrader{Subprotocols: slices.DeleteFunc(websocket.Subprotocols(r), func(s string) bool {
		return s != protocol.Subprotocol && s != protocol.SubprotocolCBOR
	})}
	ws, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		return // Upgrade has replied
	}
	defer ws.Close()
	defer context.AfterFunc(ctx, func() { _ = ws.Close() })()
	ws.SetReadLimit(protocol.MaxMessage)
	ws.SetPingHandler(func(body string) error { // the default would shorten the deadline of a flush
		return ws.WriteControl(websocket.PongMessage, []byte(body), time.Now().Add(e.timeout))
	})
	from := &client{conn: ws.NetConn(), cbor: ws.Subprotocol() == protocol.SubprotocolCBOR, timeout: e.timeout}
	for err == nil {
		var body []byte
		_, body, err = ws.ReadMessage()
		select {
		case e.inbox <- message{from: from, body: body, closed: err != nil}:
		case <-ctx.Done():
			return
		}
	}
}

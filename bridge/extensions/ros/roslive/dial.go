package roslive

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"syscall"
	"time"

	"github.com/gorilla/websocket"
)

const dialTimeout = 5 * time.Second

// Bridges before 3.0 require the first subprotocol, and later ones the second.
var subprotocols = []string{"foxglove.websocket.v1", "foxglove.sdk.v1"}

type serverInfo struct {
	Op           string   `json:"op"`
	Capabilities []string `json:"capabilities"`
	Encodings    []string `json:"supportedEncodings"`
}

func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// dialWith connects to a foxglove_bridge at a ws:// or wss:// address. A nil security
// trusts the system's certificates. Call Run or Close on the result.
func dialWith(ctx context.Context, connect func(context.Context, string) (net.Conn, error), address string, security *tls.Config) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	release := func() bool { return true }
	dialer := websocket.Dialer{Subprotocols: subprotocols, TLSClientConfig: security, ReadBufferSize: 32 << 10}
	dialer.NetDialContext = func(dialing context.Context, _, host string) (net.Conn, error) {
		socket, err := connect(dialing, host)
		if err == nil {
			release = context.AfterFunc(ctx, func() { socket.Close() })
		}
		return socket, err
	}
	socket, response, err := dialer.DialContext(ctx, address, nil)
	if err != nil {
		return nil, explainDial(ctx, response, err)
	}
	info, err := readServerInfo(socket)
	if !release() {
		err = fmt.Errorf("the server has sent no serverInfo within %v, so it is not a foxglove_bridge", dialTimeout)
	}
	if err != nil {
		socket.Close()
		return nil, err
	}
	return &Conn{
		socket:        socket,
		info:          info,
		opened:        time.Now(),
		pingDue:       make(chan struct{}, 1),
		channels:      map[uint32]*Channel{},
		subscriptions: map[uint32]*Channel{},
		subscribed:    map[uint32]uint32{},
	}, nil
}

func explainDial(ctx context.Context, response *http.Response, err error) error {
	const port = "check the port, which is 8765 by default"
	var failed *net.OpError
	switch {
	case response != nil:
		return fmt.Errorf("the server answers HTTP %d instead of opening a WebSocket, so it is not a foxglove_bridge; %s", response.StatusCode, port)
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("the connection is refused; start foxglove_bridge, and %s", port)
	case errors.As(err, &failed) && failed.Op == "dial":
		return err
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return fmt.Errorf("%w; set ca_file in [[ros]] to trust the bridge's certificate", err)
	case errors.As(err, new(tls.RecordHeaderError)):
		return errors.New("the server does not use TLS; use ws:// instead of wss://")
	case ctx.Err() != nil:
		return fmt.Errorf("the server has not answered the WebSocket handshake within %v; %s", dialTimeout, port)
	}
	return fmt.Errorf("the server does not speak WebSocket (%.200s); %s, and whether the bridge needs wss://", err, port)
}

func readServerInfo(socket *websocket.Conn) (info serverInfo, err error) {
	if !slices.Contains(subprotocols, socket.Subprotocol()) {
		return info, errors.New("the server does not accept Foxglove's protocol, so it may be rosbridge; run foxglove_bridge, whose port is 8765 by default")
	}
	_, frame, err := socket.NextReader()
	if err != nil {
		return info, fmt.Errorf("the bridge has closed the connection before its serverInfo: %w", err)
	}
	text, err := readFrame(frame, nil)
	if err != nil || json.Unmarshal(text, &info) != nil || info.Op != "serverInfo" {
		return info, fmt.Errorf("the server's first message is %.60q, expected the serverInfo of a foxglove_bridge", text)
	}
	return info, nil
}

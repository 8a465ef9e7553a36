// Package clienttest starts servers for the tests of the client libraries.
package clienttest

import (
	"context"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/sim/simtest"
)

// Broker returns the URL of a real broker that reads a simulated robot, r0.
func Broker(t *testing.T) string {
	t.Helper()
	robot := simtest.Wander(t, 5, "r0")[0]
	settings, wrong := config.Load("", func(c *config.Config) {
		c.Broker.ID = "b1"
		c.Broker.Listen = "127.0.0.1:0"
		c.Broker.Data = t.TempDir()
		c.Players = []config.Player{{Address: robot, Robot: "r0"}}
	})
	if err := wrong.Err(); err != nil {
		t.Fatal(err)
	}
	broker, err := bridge.New(bridge.Config{Config: settings, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- broker.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("the broker ended with: %v", err)
		}
	})
	return broker.WebSocketURL()
}

// Untrusted returns the URL of a server with a self-signed certificate.
func Untrusted(t *testing.T) string { return serveTLS(t, nil) }

// Down returns the URL of a server that drops every connection before the TLS handshake.
func Down(t *testing.T) string {
	return serveTLS(t, func(conn net.Conn, _ http.ConnState) { conn.Close() })
}

func serveTLS(t *testing.T, onState func(net.Conn, http.ConnState)) string {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.Config.ConnState = onState
	server.StartTLS()
	t.Cleanup(server.Close)
	return "wss://" + server.Listener.Addr().String() + "/ws"
}

package rig

import (
	"context"
	"math/rand/v2"
	"net"
	"net/http"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/clock"
	"callboard/internal/testing/memnet"

	"github.com/gorilla/websocket"
)

// Host is one program's access to the network. It implements bridge.Host.
type Host struct {
	// Cable unplugs or stalls the host. It is nil in real time.
	Cable *memnet.Host
	seed  uint64
}

// NewHost returns a host whose connections can fail apart from all others.
func (r *Rig) NewHost() *Host {
	h := &Host{seed: rand.NewPCG(r.seed, r.hosts.Add(1)).Uint64()}
	if r.IsSimulated() {
		h.Cable = r.network.NewHost()
	}
	return h
}

// Listen opens a port.
func (h *Host) Listen(address string) (net.Listener, error) {
	if h.Cable == nil {
		return net.Listen("tcp", address)
	}
	return h.Cable.Listen(address)
}

// Dial connects to a port.
func (h *Host) Dial(ctx context.Context, address string) (net.Conn, error) {
	if h.Cable == nil {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	return h.Cable.Dial(ctx, address)
}

// DialContext is Dial with the signature of net.Dialer.
func (h *Host) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	return h.Dial(ctx, address)
}

// Jitter depends only on the seed, the host and the time. With a shared generator, it
// would depend on which goroutine asks first.
func (h *Host) Jitter() float64 {
	return rand.New(rand.NewPCG(h.seed, uint64(clock.New().Micro()))).Float64()
}

// HTTP returns an HTTP client on the host.
func (h *Host) HTTP() *http.Client {
	transport := &http.Transport{DialContext: h.DialContext, DisableKeepAlives: true}
	return &http.Client{Transport: transport, Timeout: time.Minute}
}

// WebSocket returns a WebSocket dialer on the host.
func (h *Host) WebSocket(subprotocols ...string) *websocket.Dialer {
	return &websocket.Dialer{NetDialContext: h.DialContext, Subprotocols: subprotocols}
}

// Connect is callboard.Dial on the host. The caller closes the client.
func (h *Host) Connect(ctx context.Context, c callboard.Config) (*callboard.Client, error) {
	if c.Dial == nil {
		c.Dial = h.DialContext
	}
	c.Jitter = h.Jitter
	return callboard.Dial(ctx, c)
}

package bridge

import (
	"context"
	"math/rand/v2"
	"net"

	"callboard/bridge/link"
)

// Host replaces a broker's TCP connections and jitter, so that the broker can run in
// simulated time. Beacons, segments and NATS do not use it.
// A Host never reboots, so the store trusts all that a killed broker has written.
type Host interface {
	Listen(address string) (net.Listener, error)
	Dial(ctx context.Context, address string) (net.Conn, error)
	// Jitter returns a number from 0 to below 1 that spreads the pauses between dials.
	Jitter() float64
}

func simulatedBootID() string { return "simulated" }

// systemHost is the machine that the process runs on.
type systemHost struct{ link.TCP }

func (systemHost) Listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }

func (systemHost) Jitter() float64 { return rand.Float64() }

func (c *Config) host() Host {
	if c.Host == nil {
		return systemHost{}
	}
	return c.Host
}

package cmdutil

import (
	"context"
	"net"
	"os"
	"os/signal"
	"syscall"

	"callboard/bridge"
	"callboard/bridge/beacon"
)

// simulatedHost replaces the operating system for a command that a test runs in simulated time.
type simulatedHost interface {
	bridge.Host
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
	Hangups() <-chan os.Signal
}

// DialFunc connects to a robot. nil uses TCP.
type DialFunc func(ctx context.Context, address string) (net.Conn, error)

// Dialer returns the host's way to connect to robots.
func (env *Env) Dialer() DialFunc {
	if env.Host == nil {
		return nil
	}
	return env.Host.Dial
}

// BindFunc opens the port at an address. nil uses TCP.
type BindFunc func(address string) (net.Listener, error)

// Listen opens the port at an address.
func (bind BindFunc) Listen(address string) (net.Listener, error) {
	if bind == nil {
		return net.Listen("tcp", address)
	}
	return bind(address)
}

// Binder returns the host's way to open ports.
func (env *Env) Binder() BindFunc {
	if env.Host == nil {
		return nil
	}
	return env.Host.Listen
}

// BeaconListener is beacon.Hear. A simulated host hears no beacons.
func (env *Env) BeaconListener(where beacon.ListenConfig) func(context.Context, func(id, url string)) {
	if env.Host != nil {
		return func(context.Context, func(id, url string)) {}
	}
	return beacon.Hear(where)
}

// NotifyHangups returns a channel that receives SIGHUP. One that arrives early waits there.
func (env *Env) NotifyHangups() (hangups <-chan os.Signal, stop func()) {
	if env.Host != nil {
		return env.Host.Hangups(), func() {}
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGHUP)
	return signals, func() { signal.Stop(signals) }
}

package main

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

// dialFunc connects to a robot. nil uses TCP.
type dialFunc func(ctx context.Context, address string) (net.Conn, error)

func (p *program) dialer() dialFunc {
	if p.host == nil {
		return nil
	}
	return p.host.Dial
}

// bindFunc opens the port at an address. nil uses TCP.
type bindFunc func(address string) (net.Listener, error)

func (bind bindFunc) listen(address string) (net.Listener, error) {
	if bind == nil {
		return net.Listen("tcp", address)
	}
	return bind(address)
}

func (p *program) binder() bindFunc {
	if p.host == nil {
		return nil
	}
	return p.host.Listen
}

// beaconListener is beacon.Hear. A simulated host hears no beacons.
func (p *program) beaconListener(where beacon.ListenConfig) func(context.Context, func(id, url string)) {
	if p.host != nil {
		return func(context.Context, func(id, url string)) {}
	}
	return beacon.Hear(where)
}

// notifyHangups returns a channel that receives SIGHUP. One that arrives early waits there.
func (p *program) notifyHangups() (hangups <-chan os.Signal, stop func()) {
	if p.host != nil {
		return p.host.Hangups(), func() {}
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGHUP)
	return signals, func() { signal.Stop(signals) }
}

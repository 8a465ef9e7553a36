package playertest

import (
	"net"
	"testing"
)

// RefusingAddress returns an address that refuses connections until the test ends.
// It is the local end of a connection, so nothing else gets its port.
func RefusingAddress(t testing.TB) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}}
	conn, err := dialer.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn.LocalAddr().String()
}

// ReservedPort returns a port of 127.0.0.1 on which a server can listen. Until the test ends, a
// connection holds it, so the system gives it to nobody who asks for a free one.
func ReservedPort(t testing.TB) int {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	dialed, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dialed.Close() })
	accepted, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { accepted.Close() })
	return listener.Addr().(*net.TCPAddr).Port
}

// Listen opens a free port of 127.0.0.1. If t has a simulated network, the port is on that network.
func Listen(t testing.TB) net.Listener {
	t.Helper()
	type network interface {
		Listen(address string) (net.Listener, error)
	}
	listen := func(address string) (net.Listener, error) { return net.Listen("tcp", address) }
	if simulated, ok := t.(network); ok {
		listen = simulated.Listen
	}
	listener, err := listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return listener
}

package memnet_test

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"callboard/internal/testing/memnet"

	"golang.org/x/net/nettest"
)

// link is a connection from a client to a server.
type link struct {
	client, server *memnet.Host
	near, far      net.Conn
	address        string
}

func connect(t *testing.T) *link {
	network := &memnet.Network{}
	t.Cleanup(network.Close)
	l := &link{client: network.NewHost(), server: network.NewHost(), address: network.FreeAddress()}
	listener, err := l.server.Listen(l.address)
	wantError(t, err, nil)
	l.near, err = l.client.Dial(t.Context(), l.address)
	wantError(t, err, nil)
	l.far, err = listener.Accept()
	wantError(t, err, nil)
	return l
}

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got the error %v, want %v", got, want)
	}
}

func TestConnBehavesAsASocket(t *testing.T) {
	nettest.TestConn(t, func() (net.Conn, net.Conn, func(), error) {
		l := connect(t)
		stop := func() {
			l.near.Close()
			l.far.Close()
		}
		return l.near, l.far, stop, nil
	})
}

func TestStallDelaysBytesAndTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := connect(t)
		l.server.Stall()
		_, err := io.WriteString(l.far, "late")
		wantError(t, err, nil)
		wantError(t, l.far.Close(), nil)
		wantError(t, l.near.SetReadDeadline(time.Now().Add(time.Hour)), nil)
		_, err = l.near.Read(make([]byte, 1))
		wantError(t, err, os.ErrDeadlineExceeded)

		wantError(t, l.near.SetReadDeadline(time.Time{}), nil)
		time.AfterFunc(time.Second, l.server.Resume)
		if got, err := io.ReadAll(l.near); string(got) != "late" || err != nil {
			t.Errorf("read %q, %v", got, err)
		}
	})
}

// A pair takes a refusal as proof that the other side is dead, so a pulled cable must not give one.
func TestOnlyACrashedHostRefuses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := connect(t)
		l.server.Unplug()
		_, err := l.near.Read(make([]byte, 1))
		wantError(t, err, syscall.ECONNRESET)
		_, err = l.client.Dial(t.Context(), l.address)
		wantError(t, err, syscall.EHOSTUNREACH)
		_, err = l.client.Listen(l.address)
		wantError(t, err, syscall.EADDRINUSE)

		l.server.Plug()
		again, err := l.client.Dial(t.Context(), l.address)
		wantError(t, err, nil)
		l.server.Crash()
		_, err = again.Read(make([]byte, 1))
		wantError(t, err, io.EOF)
		_, err = l.client.Dial(t.Context(), l.address)
		wantError(t, err, syscall.ECONNREFUSED)
		_, err = l.server.Listen(l.address)
		wantError(t, err, net.ErrClosed)
	})
}

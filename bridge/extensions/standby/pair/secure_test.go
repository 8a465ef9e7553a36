package pair

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/link"
	"callboard/bridge/link/frame"
	"callboard/internal/testing/memnet"
)

// securePair makes the sides of a pair with TLS on a simulated network, without an outer line.
type securePair struct {
	t        *testing.T
	network  *memnet.Network
	inner    map[standby.Side]string
	trusted  *x509.CertPool
	refusals refusalCounter
}

type refusalCounter struct{ atomic.Int64 }

func (c *refusalCounter) Write(entry []byte) (int, error) {
	if bytes.Contains(entry, []byte("the other side is refused")) {
		c.Add(1)
	}
	return len(entry), nil
}

func newSecurePair(t *testing.T) *securePair {
	network := &memnet.Network{}
	inner := map[standby.Side]string{standby.A: network.FreeAddress(), standby.B: network.FreeAddress()}
	return &securePair{t: t, network: network, inner: inner, trusted: x509.NewCertPool()}
}

// certify returns a transport with a new trusted certificate for a name.
func (s *securePair) certify(name string) link.Transport {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		s.t.Fatal(err)
	}
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), DNSNames: []string{name}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		s.t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		s.t.Fatal(err)
	}
	s.trusted.AddCert(leaf)
	return &link.TLS{Certificate: tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, Authorities: s.trusted}
}

func (s *securePair) newSide(side standby.Side, transport link.Transport) *Pair {
	host := s.network.NewHost()
	inner, err := host.Listen(s.inner[side])
	if err != nil {
		s.t.Fatal(err)
	}
	p, _ := newSideWith(s.t, Config{
		Side: side, Inner: inner, OtherInner: s.inner[side.Other()], OtherOuter: s.network.FreeAddress(), Dial: host.Dial,
		Heartbeat: 50 * time.Millisecond, TakeOverAfter: 5 * time.Second, Transport: transport,
		Logger: slog.New(slog.NewTextHandler(&s.refusals, nil)),
	})
	return p
}

func (s *securePair) run(sides ...*Pair) {
	var running sync.WaitGroup
	s.t.Cleanup(running.Wait)
	for _, p := range sides {
		running.Go(func() { p.Run(s.t.Context()) })
	}
}

// greetB sends side B a hello of A each 500 ms for 8 s, and hangs up after each.
func (s *securePair) greetB(change func(h *hello, attempt int)) {
	host := s.network.NewHost()
	for attempt := range 16 {
		conn, err := host.Dial(s.t.Context(), s.inner[standby.B])
		if err != nil {
			s.t.Fatal(err)
		}
		h := &hello{Protocol: protocol, Version: frame.Version, ID: "p", Side: "A", Nonce: make([]byte, 16), TLS: true}
		change(h, attempt)
		if _, err := exchangeHellos(conn, bufio.NewReader(conn), h); err != nil {
			s.t.Fatal(err)
		}
		conn.Close()
		time.Sleep(500 * time.Millisecond)
	}
}

func TestStrangerNeitherDelaysTakeoverNorFloodsLog(t *testing.T) {
	for name, c := range map[string]struct {
		change   func(h *hello, attempt int)
		refusals int64
	}{
		"no handshake":      {func(*hello, int) {}, 0},
		"changing versions": {func(h *hello, attempt int) { h.Version += uint64(1 + attempt) }, 1},
		"changing IDs":      {func(h *hello, attempt int) { h.ID = fmt.Sprint(attempt) }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSecurePair(t)
				b := s.newSide(standby.B, s.certify("p"))
				s.run(b)
				s.greetB(c.change)
				if status, _ := b.Status(); !status.Active {
					t.Error("the side has not taken over")
				}
				if got := s.refusals.Load(); got != c.refusals {
					t.Errorf("%d refusals are logged; expected %d", got, c.refusals)
				}
			})
		})
	}
}

func TestNamesInCertificates(t *testing.T) {
	for _, c := range []struct {
		ofA, ofB string
		isPaired bool
	}{
		{"p", "p", true},
		{"virtual.example", "virtual.example", true},
		{"neighbour.example", "p", false},
		{"p", "neighbour.example", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSecurePair(t)
			a := s.newSide(standby.A, s.certify(c.ofA))
			b := s.newSide(standby.B, s.certify(c.ofB))
			s.run(a, b)
			time.Sleep(8 * time.Second) // beyond TakeOverAfter, which a refused side restarts
			ofA, _ := a.Status()
			ofB, _ := b.Status()
			if ofA.Fresh != c.isPaired || (ofA.Active || ofB.Active) != c.isPaired {
				t.Errorf("%+v: A is %+v, B is %+v", c, ofA, ofB)
			}
		})
	}
}

// slowTransport takes 2 s longer for a handshake.
type slowTransport struct{ link.Transport }

func (s slowTransport) Secure(ctx context.Context, conn net.Conn, dialed bool) (net.Conn, error) {
	select {
	case <-time.After(2 * time.Second):
	case <-ctx.Done():
	}
	return s.Transport.Secure(ctx, conn, dialed)
}

func TestSlowHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSecurePair(t)
		transport := s.certify("p")
		a := s.newSide(standby.A, transport)
		s.run(a, s.newSide(standby.B, slowTransport{transport}))
		time.Sleep(4 * time.Second)
		if status, _ := a.Status(); !status.Fresh {
			t.Errorf("the pair is not in sync: %+v", status)
		}
	})
}

func TestDeletedKeyIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSecurePair(t)
		transport := s.certify("p")
		a := s.newSide(standby.A, transport)
		b := s.newSide(standby.B, transport)
		old := a.pairKey()
		err := b.key.set(old)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range []*Pair{a, b} {
			if err := os.Remove(p.key.path); err != nil {
				t.Fatal(err)
			}
			if p.key, err = openKey(p.cfg.Dir, p.cfg.Side); err != nil {
				t.Fatal(err)
			}
		}
		s.run(a, b)
		time.Sleep(time.Second)
		if key := a.pairKey(); bytes.Equal(key, old) || !bytes.Equal(key, b.pairKey()) {
			t.Errorf("A has the key %x and B %x; before, both had %x", key, b.pairKey(), old)
		}
	})
}

func TestFailuresFromDifferentPortsHaveOneReason(t *testing.T) {
	reason := func(port int) string {
		reset := &net.OpError{Op: "read", Net: "tcp", Source: &net.TCPAddr{Port: port}, Addr: &net.TCPAddr{Port: 8805}, Err: syscall.ECONNRESET}
		return withoutLocalAddress(fmt.Errorf("TLS: %w", reset))
	}
	if reason(40001) != reason(40002) {
		t.Errorf("%q differs from %q", reason(40001), reason(40002))
	}
}

package pair

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/link/frame"
	"callboard/internal/testing/wiretest"
)

func TestSideOfALaterRelease(t *testing.T) {
	p, _ := newSide(t, standby.B, time.Minute)
	far, err := net.Dial("tcp", p.cfg.Inner.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer far.Close()
	// Literal keys pin the hello.
	b := appendFrame(nil, kindHello, fmt.Appendf(nil, `{"protocol":"callboard.pair","oldest":%d,"version":%d,"id":"p","side":"A",
		"records":{"oldest":1,"newest":99,"writes":%d},"nonce":"AAAAAAAAAAAAAAAAAAAAAA==","holds":true,"new":true}`, spoken.Newest, spoken.Newest+1, ownRecords.Writes))
	b = appendFrame(b, 200, []byte("new"))
	b = appendFrame(b, kindMessage, []byte(wiretest.UnknownMessage))
	b = appendFrame(b, kindMessage, wiretest.WithField(encoded(&standby.Beat{Life: 1, Number: 1})))
	if _, err := far.Write(b); err != nil {
		t.Fatal(err)
	}
	far.(*net.TCPConn).CloseWrite()
	near, err := p.cfg.Inner.Accept()
	if err != nil {
		t.Fatal(err)
	}
	l, err := p.greet(near, bufio.NewReader(near), standby.Inner)
	if err != nil {
		t.Fatal(err)
	}
	err = l.carry(t.Context())
	if s, _ := p.Status(); !errors.Is(err, io.EOF) || !s.Other || l.version != spoken.Newest {
		t.Errorf("%v, beat received: %v, version %d", err, s.Other, l.version)
	}
}

func TestVersionBesideRelease08(t *testing.T) {
	released := frame.Versions{Oldest: 4, Newest: 4}
	if version, err := spoken.Negotiate(released); version != 4 || err != nil {
		t.Errorf("this side chooses version %d, %v; expected 4", version, err)
	}
	if version, err := released.Negotiate(spoken); version != 4 || err != nil {
		t.Errorf("a side of 0.8 chooses version %d, %v; expected 4", version, err)
	}
	if spoken.Newest <= released.Newest {
		t.Errorf("this side speaks %v, so a later release cannot distinguish it from 0.8", spoken)
	}
}

// script is a witness that sends fixed messages.
type script [][]byte

func (s *script) Write([]byte) error { return nil }
func (s *script) Close() error       { return nil }

func (s *script) Read() (b []byte, err error) {
	if len(*s) == 0 {
		return nil, io.EOF
	}
	b, *s = (*s)[0], (*s)[1:]
	return b, nil
}

func TestWitnessOfALaterRelease(t *testing.T) {
	p, _ := newSide(t, standby.A, time.Minute)
	witness := &script{[]byte(wiretest.UnknownMessage), wiretest.WithField(encoded(&standby.Lease{}))}
	if err := p.ask(t.Context(), witness); !errors.Is(err, io.EOF) {
		t.Errorf("%v; expected the connection to last until the witness closes it", err)
	}
}

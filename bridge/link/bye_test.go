package link

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// lateReader is a transport whose reads return a little after their bytes have arrived.
type lateReader struct{ Transport }

func (lateReader) Secure(_ context.Context, conn net.Conn, _ bool) (net.Conn, error) {
	return lateConn{conn}, nil
}

type lateConn struct{ net.Conn }

func (c lateConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	time.Sleep(byeTime / 10) // on the bubble's clock
	return n, err
}

func TestByeIsReadAfterAWriteFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b2, memory := accepting(t, func(c *Config) { c.Transport = lateReader{c.Transport} })
		s := connect(t, memory, "b2")
		s.write(helloPiece(nil))
		s.expect(pieceHello, "b2")
		s.write(beginning)
		session := b2.expect(t, "up").session
		s.write(textPiece(pieceBye, "going"))
		if err := s.conn.Close(); err != nil {
			t.Fatal(err)
		}
		b2.Send(frameTo("b1", session, reading(1)))
		b2.expect(t, "down")
		if got := b2.Status()[0].Problem; got != "it ended the session: going" {
			t.Errorf("the problem is %q; expected the neighbour's reason", got)
		}
	})
}

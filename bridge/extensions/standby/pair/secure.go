package pair

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"net"
	"sync"
	"time"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/link"
)

// secure starts TLS on the inner line, and checks that the other side is at its far end.
// It then exchanges the hellos again, so that own's key is encrypted and the answer is authentic.
func (l *line) secure(ctx context.Context, own *hello, dialed bool) (*hello, error) {
	c := l.pair.cfg
	defer closeOnCancel(ctx, l.conn)()
	_ = l.conn.SetDeadline(time.Now().Add(handshakeTime)) // a closed connection says so when read from
	socket := &recordSocket{Conn: l.conn, reader: l.r}
	conn, err := c.Transport.Secure(ctx, socket, dialed)
	if err != nil {
		return nil, err
	}
	other := link.Neighbour{ID: c.ID, Address: c.OtherInner, Others: []string{c.OtherOuter}}
	if err := c.Transport.Verify(conn, other); err != nil && !hasOwnNames(conn) {
		return nil, err
	}
	l.r = bufio.NewReaderSize(conn, readChunk)
	h, err := exchangeHellos(conn, l.r, own)
	if err != nil {
		return nil, err
	}
	if err := h.check(own); err != nil {
		return nil, err
	}
	socket.startCollecting()
	l.encryption = &encryption{conn: conn, socket: socket}
	return h, nil
}

// hasOwnNames reports whether the peer's certificate has the same names as this side's.
// Unlike equal certificates, equal names outlast a renewal at one side.
func hasOwnNames(conn net.Conn) bool {
	secured, isTLS := conn.(*tls.Conn)
	if !isTLS {
		return false
	}
	state := secured.ConnectionState()
	if len(state.LocalCertificate) == 0 || len(state.PeerCertificates) == 0 {
		return false
	}
	own, err := x509.ParseCertificate(state.LocalCertificate[0])
	if err != nil {
		return false
	}
	peer := state.PeerCertificates[0]
	return bytes.Equal(own.RawSubject, peer.RawSubject) && bytes.Equal(alternativeNames(own), alternativeNames(peer))
}

// alternativeNames returns a certificate's encoded subjectAltName, or nil.
func alternativeNames(c *x509.Certificate) []byte {
	for _, extension := range c.Extensions {
		if extension.Id.Equal(asn1.ObjectIdentifier{2, 5, 29, 17}) {
			return extension.Value
		}
	}
	return nil
}

// DropUntrusted closes the inner line if t does not accept the other side's certificate.
// The outer line stays: without both lines and without a witness, both sides would become active.
func (p *Pair) DropUntrusted(t *link.TLS) {
	l := p.lines[standby.Inner].Load()
	if l == nil || l.encryption == nil {
		return
	}
	if err := t.CheckTrust(l.encryption.conn); err != nil {
		p.log.Warn("the other side is refused", "error", err)
		l.close()
	}
}

// encryption turns frames into TLS records without blocking. The line then writes them as it
// does plain frames: at once, on the sender's thread (H8).
type encryption struct {
	conn   net.Conn // TLS over socket
	socket *recordSocket
}

func (e *encryption) encrypt(frame []byte) ([]byte, error) {
	_, err := e.conn.Write(frame)
	return e.socket.takeRecords(), err
}

// recordSocket is the connection beneath TLS. After the handshake, it collects what TLS writes.
type recordSocket struct {
	net.Conn
	reader *bufio.Reader // of Conn; it may have read past the plain hello

	mu           sync.Mutex // TLS also writes while it reads, such as alerts
	isCollecting bool
	records      []byte
}

func (s *recordSocket) Read(b []byte) (int, error) { return s.reader.Read(b) }

func (s *recordSocket) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isCollecting {
		return s.Conn.Write(b)
	}
	s.records = append(s.records, b...)
	return len(b), nil
}

func (s *recordSocket) startCollecting() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isCollecting = true
}

func (s *recordSocket) takeRecords() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	records := s.records
	s.records = nil
	return records
}

package link

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"callboard/bridge/overlay/api"
)

// Reconnect ends the session with a neighbour, so that settings changed by Set apply now.
func (l *Links) Reconnect(id api.BrokerID) {
	if p := l.neighbour(id); p != nil {
		if s := p.currentSession(); s != nil {
			s.end(errors.New("the link's configuration has changed"))
		}
	}
}

// DropUntrusted ends the sessions whose peer certificate t does not accept.
func (l *Links) DropUntrusted(t *TLS) {
	for _, p := range l.neighbours.Load().all {
		s := p.currentSession()
		if s == nil {
			continue
		}
		if err := t.CheckTrust(s.conn.Conn); err != nil {
			s.end(err)
		}
	}
}

// CheckTrust returns an error if conn uses TLS, and t does not accept its peer certificate.
func (t *TLS) CheckTrust(conn net.Conn) error {
	secured, ok := conn.(*tls.Conn)
	if !ok {
		return nil
	}
	if err := t.verifyChain(secured.ConnectionState()); err != nil {
		return fmt.Errorf("the certificate is no longer trusted: %w", err)
	}
	return nil
}

func (p *peer) currentSession() *session {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current
}

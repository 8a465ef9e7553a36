package link

import (
	"crypto/tls"
	"errors"
	"fmt"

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
		if conn, ok := s.conn.Conn.(*tls.Conn); ok {
			if err := t.verifyChain(conn.ConnectionState()); err != nil {
				s.end(fmt.Errorf("the certificate is no longer trusted: %w", err))
			}
		}
	}
}

func (p *peer) currentSession() *session {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current
}

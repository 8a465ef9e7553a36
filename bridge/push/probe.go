package push

import (
	"sync"
	"time"

	"callboard/subscribe/protocol"
)

// slowRoundTrip is the time above which a new client is probed even if it has not published.
const slowRoundTrip = 500 * time.Millisecond

// probe measures how far a publisher is behind, with one ping at a time. Times are those of liveness.
type probe struct {
	mu          sync.Mutex
	isPending   bool
	askedAt     int64
	roundTrip   int64
	hasAnswered bool
	isRegular   bool // Probe has been called, and its caller sets the pace
}

// probeSlowStart measures a client whose hello took long, before it can publish. That time is no
// round trip itself, because a library may delay its hello during a move. Only a client that follows
// the broker's clock is known to keep reading; a script may leave a ping unread on a fast link.
// The time until a second hello, which follows a takeover, says nothing about the link.
func (s *session) probeSlowStart(m protocol.Hello) {
	if m.Clock && !s.hello.Load() && time.Since(s.liveness.began) > slowRoundTrip {
		s.outbox.sendProbe()
	}
}

// takePong takes the answer to the ping that was written at a time. It asks for a repeat if a slow
// round trip would otherwise stay, and make a later reading late.
func (p *probe) takePong(pingedAt, now int64) (needsRepeat bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.isPending || pingedAt < p.askedAt {
		return false
	}
	p.isPending = false
	p.hasAnswered = true
	p.roundTrip = now - p.askedAt
	return !p.isRegular && time.Duration(p.roundTrip) > slowRoundTrip
}

// Probe pings the client, unless it has yet to answer the previous probe.
func (o *outbox) Probe() {
	p := &o.session.probe
	p.mu.Lock()
	p.isRegular = true
	p.mu.Unlock()
	o.sendProbe()
}

func (o *outbox) sendProbe() {
	p := &o.session.probe
	p.mu.Lock()
	wasPending := p.isPending
	if !wasPending {
		p.isPending = true
		p.askedAt = o.session.liveness.now()
	}
	p.mu.Unlock()
	if !wasPending {
		o.ping()
	}
}

// Lag returns how long the client takes to answer probes, and whether it has ever answered one.
func (o *outbox) Lag() (lag time.Duration, hasAnswered bool) {
	p := &o.session.probe
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isPending {
		return time.Duration(max(p.roundTrip, o.session.liveness.now()-p.askedAt)), p.hasAnswered
	}
	return time.Duration(p.roundTrip), p.hasAnswered
}

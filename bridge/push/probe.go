package push

import (
	"sync"
	"time"
)

// slowRoundTrip is the time above which a client is probed even if it has not published.
const slowRoundTrip = 500 * time.Millisecond

// probe measures how far a publisher is behind, with one ping at a time. Times are those of liveness.
type probe struct {
	mu          sync.Mutex
	isPending   bool
	askedAt     int64
	roundTrip   int64
	hasAnswered bool
}

// probeSlowStart measures a client whose hello took long, before it can publish. That time is no
// round trip itself, because a library may delay its hello during a move.
func (s *session) probeSlowStart() {
	if !s.hello.Load() && time.Since(s.liveness.began) > slowRoundTrip {
		s.outbox.Probe()
	}
}

// takePong takes the answer to the ping that was written at a time. After a slow answer, the caller
// must probe again, so that an old round trip does not make a later reading late.
func (p *probe) takePong(pingedAt, now int64) (wasSlow bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.isPending || pingedAt < p.askedAt {
		return false
	}
	p.isPending = false
	p.hasAnswered = true
	p.roundTrip = now - p.askedAt
	return time.Duration(p.roundTrip) > slowRoundTrip
}

// Probe pings the client, unless it has yet to answer the previous probe.
func (o *outbox) Probe() {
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

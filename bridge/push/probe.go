package push

import (
	"sync"
	"time"
)

// probe measures how far a publisher is behind, with one ping at a time. Times are those of liveness.
type probe struct {
	mu          sync.Mutex
	isPending   bool
	askedAt     int64
	roundTrip   int64
	hasAnswered bool
}

// takeHello counts the time from the handshake to the first hello as a round trip. It dates the
// readings that arrive before the first probe is answered.
func (p *probe) takeHello(now int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.roundTrip = now
}

// takePong takes the answer to the ping that was written at a time.
func (p *probe) takePong(pingedAt, now int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isPending && pingedAt >= p.askedAt {
		p.isPending = false
		p.hasAnswered = true
		p.roundTrip = now - p.askedAt
	}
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

// Lag returns the client's latest round trip, and whether it has ever answered a probe.
func (o *outbox) Lag() (lag time.Duration, hasAnswered bool) {
	p := &o.session.probe
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isPending {
		return time.Duration(max(p.roundTrip, o.session.liveness.now()-p.askedAt)), p.hasAnswered
	}
	return time.Duration(p.roundTrip), p.hasAnswered
}

package client

import "time"

// SetLimit says how much time a burst has, before Run.
func (p *Poller) SetLimit(d time.Duration) { p.limit = d }

// Runs reports whether the poller takes sessions.
func (p *Poller) Runs() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.set != nil
}

// Lent returns how many it has.
func (p *Poller) Lent() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.lent)
}

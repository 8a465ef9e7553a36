package pair

import (
	"context"
	"slices"
	"time"

	"callboard/bridge/extensions/standby"
)

// probe is an empty batch. Its release proves that the other side had not taken over
// when it was sent (D1), and the other side needs more than T of silence to do so (H1).
type probe struct {
	batch uint64
	sent  time.Time
	done  chan struct{} // closed when it is released or the side stops
}

// slowProbes is how many probes are tried for a round trip shorter than T. A longer
// one can mean that this process stalled; if all are longer, the link is just slow.
const slowProbes = 3

// Confirm returns nil once this side is known to be the active one. Callers share a
// probe, so it costs at most one empty batch per heartbeat. It must not be called
// before the broker's first Append.
func (b *Begun) Confirm(ctx context.Context) error {
	for range slowProbes {
		p := b.currentProbe()
		select {
		case <-p.done:
		case <-ctx.Done():
			return ctx.Err()
		}
		if _, refused := b.Kept(); refused != nil || time.Since(p.sent) < b.pair.cfg.Heartbeat {
			return refused
		}
	}
	return nil
}

// Deposed reports whether this side has yielded to the other. A side that only shuts
// down has not, nor has one that steps down without knowing of a successor.
func (b *Begun) Deposed() bool {
	b.pair.mu.Lock()
	defer b.pair.mu.Unlock()
	return b.deposed || slices.ContainsFunc(b.pair.outs, yields)
}

// yields reports whether an output makes this side step down for the other.
func yields(output standby.Output) bool {
	stop, isStop := output.(*standby.Stop)
	return isStop && !stop.InDoubt
}

// currentProbe returns a probe that is in flight or recent, sending one if necessary.
func (b *Begun) currentProbe() probe {
	p := b.pair
	p.mu.Lock()
	defer p.mu.Unlock()
	if !b.probing && (time.Since(b.probe.sent) >= p.cfg.Heartbeat || p.stops()) {
		sent := time.Now()
		b.probe = probe{b.appendLocked(nil, nil, recordBytes), sent, make(chan struct{})}
		b.probing = true
		b.settleProbe()
	}
	return b.probe
}

func (b *Begun) settleProbe() {
	if b.probing && (b.ended || b.kept >= b.probe.batch) {
		b.probing = false
		close(b.probe.done)
	}
}

package multicast

import "time"

const (
	probeFor   = 10 * time.Second       // behind a repair
	probeBytes = 1024                   // of data between two probes, at least: less than a scan
	probePause = 500 * time.Microsecond // between bursts, on average; else the next one is as quick
)

// probes says when a probe is sent (X9): a heartbeat right behind a burst of data, which
// ends when no more waits. It shows the loss of the burst's last datagram at once.
type probes struct {
	until  time.Duration // members count as losing datagrams
	bytes  int           // of data since the last probe, up to probeBytes
	bursts int           // in this tick
	dense  bool          // the last tick had too many
}

// repaired takes that a member has lost a datagram.
func (p *probes) repaired(now time.Duration) { p.until = now + probeFor }

// sent takes the length of a datagram of data.
func (p *probes) sent(bytes int) { p.bytes = min(p.bytes+bytes, probeBytes) }

// burst takes the end of a burst, and reports whether a probe follows.
func (p *probes) burst(now time.Duration) bool {
	p.bursts++
	if now >= p.until || p.dense || p.bytes < probeBytes {
		return false
	}
	p.bytes = 0
	return true
}

func (p *probes) passTick() { p.dense, p.bursts = p.bursts > int(tick/probePause), 0 }

package link

import "time"

const (
	// A round is what the writer commits to at once, so an urgent message may wait for it.
	minRoundBytes = 1 << 10
	maxRoundBytes = 16 << 10
	// slowWrite is how long a write must wait to show a congested link.
	slowWrite = 20 * time.Millisecond
)

// pace sizes the rounds of a link: small while writes wait, and large while it takes a
// backlog as fast as it is written.
type pace struct {
	roundBytes int
	hasBlocked bool          // the latest write has waited
	fullSince  time.Time     // of the window; zero: it has room
	waited     time.Duration // for the window, before the next write
}

func newPace() pace { return pace{roundBytes: minRoundBytes} }

func (p *pace) isFast() bool { return p.roundBytes == maxRoundBytes }

func (p *pace) noteFullWindow(now time.Time) {
	if p.fullSince.IsZero() {
		p.fullSince = now
	}
}

// noteRoom precedes a round.
func (p *pace) noteRoom(now time.Time) {
	if !p.fullSince.IsZero() {
		p.waited = now.Sub(p.fullSince)
	}
	p.fullSince = time.Time{}
	if p.waited > slowWrite {
		p.roundBytes = minRoundBytes
	}
}

func (p *pace) noteWrite(took time.Duration) {
	p.hasBlocked = p.waited+took > slowWrite
	p.waited = 0
	if p.hasBlocked {
		p.roundBytes = minRoundBytes
	}
}

// noteBacklog follows the write of a round of so many bytes that has left messages waiting. A short
// round, such as a call while the backlogs are paused, does not show that the link can take more.
func (p *pace) noteBacklog(bytes int) {
	if !p.hasBlocked && bytes >= p.roundBytes {
		p.roundBytes = min(2*p.roundBytes, maxRoundBytes)
	}
}

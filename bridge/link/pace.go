package link

import "time"

const (
	// A round is what the writer commits to at once, so an urgent message may wait for it.
	minRoundBytes = 1 << 10
	maxRoundBytes = 16 << 10
	// slowWrite is how long a write must block to show a congested link.
	slowWrite = 20 * time.Millisecond
)

// pace sizes the rounds of a link: small while writes block, and large while it takes a
// backlog as fast as it is written.
type pace struct {
	roundBytes int
	hasBlocked bool // the latest write
}

func newPace() pace { return pace{roundBytes: minRoundBytes} }

func (p *pace) isFast() bool { return p.roundBytes == maxRoundBytes }

func (p *pace) noteWrite(took time.Duration) {
	p.hasBlocked = took > slowWrite
	if p.hasBlocked {
		p.roundBytes = minRoundBytes
	}
}

// noteBacklog follows a write that has left messages waiting.
func (p *pace) noteBacklog() {
	if !p.hasBlocked {
		p.roundBytes = min(2*p.roundBytes, maxRoundBytes)
	}
}

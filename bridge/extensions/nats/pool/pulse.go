package pool

import "callboard/internal/sorting"

// pulse finds out which brokers live. It goes by a broker's own beats, not by a clock:
// another is dead when the bucket has taken deadAfter of those and none of the other's.
// So nobody is taken for dead while NATS elects a leader, or by one that stood still.
type pulse struct {
	beaten uint64 // revision of the last own beat that was counted
	beats  int
	edited uint64 // of the board, when its claims were looked at last
	heard  map[string]heard
}

// heard is when a broker was last heard of.
type heard struct {
	revision uint64 // of its beat; 0: only a claim names it
	beats    int    // that were counted then
}

// take looks at a board, and at the revision of the last own beat.
func (p *pulse) take(board *Board, beaten uint64) {
	if p.heard == nil {
		p.heard = map[string]heard{}
	}
	if p.beaten < beaten && beaten <= board.revision {
		p.beaten = beaten
		p.beats++
	}
	for _, last := range board.beats {
		if p.heard[last.broker].revision != last.revision {
			p.heard[last.broker] = heard{last.revision, p.beats}
		}
	}
	if p.edited == board.edited {
		return
	}
	p.edited = board.edited
	for key := range board.players { // all keys expire when NATS is down for long: who has claims gets its time, too
		c := board.claims[key]
		if _, known := p.heard[c.Broker]; !known && c.Broker != "" && !c.Configured {
			p.heard[c.Broker] = heard{0, p.beats}
		}
	}
}

// living returns the brokers that live, by id.
func (p *pulse) living(self string) []string {
	all := []string{self}
	for id, h := range p.heard {
		if id != self && p.beats-h.beats < deadAfter {
			all = append(all, id)
		}
	}
	sorting.Sort(all)
	return all
}

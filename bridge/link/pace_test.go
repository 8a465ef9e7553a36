package link

import "testing"

func TestOnlyFullRoundsGrow(t *testing.T) {
	const callBytes = 200
	p := newPace()
	for range 10 {
		p.noteWrite(0)
		p.noteBacklog(callBytes)
	}
	if p.roundBytes != minRoundBytes {
		t.Errorf("after short calls, a round has %d bytes, want %d", p.roundBytes, minRoundBytes)
	}
	for range 4 {
		p.noteWrite(0)
		p.noteBacklog(p.roundBytes)
	}
	if !p.isFast() {
		t.Errorf("after full rounds, a round has %d bytes, want %d", p.roundBytes, maxRoundBytes)
	}
}

package standby

import "testing"

// W4: a side that is not in step may have an old term, so it teaches a new witness nothing.
func TestNewWitnessNeedsBothSides(t *testing.T) {
	w := NewWitness(Vote{}, 0, 0)
	w.Receive(1, B, &Renew{Term: 3, Stands: Out})
	w.Receive(2, A, &Renew{Term: 3, Stands: Both, Active: true})
	if newest := w.Vote().Newest; newest != 0 {
		t.Errorf("it has learned term %d from one side", newest)
	}
	w.Receive(3, B, &Renew{Term: 3, Stands: In})
	if newest := w.Vote().Newest; newest != 3 {
		t.Errorf("it has learned term %d from both sides, want 3", newest)
	}
}

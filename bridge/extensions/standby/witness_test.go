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

// W4: the replaced witness may have voted for either claim, and its answer may still arrive.
func TestNewWitnessLearnsNothingDuringClaims(t *testing.T) {
	w := newWired(t, Config{Heartbeat: 64, Witness: true})
	w.witness = NewWitness(Vote{}, 0, 0)
	w.run(20)
	if w.sides[A].Stands != Both || w.sides[B].Stands != In {
		t.Fatalf("the sides stand %v and %v, want them in step", w.sides[A].Stands, w.sides[B].Stands)
	}
	w.witness = nil
	w.drops = func(Message) bool { return true }
	w.run(3)
	w.witness = NewWitness(Vote{}, 0, w.now)
	w.run(3)
	if newest := w.witness.Vote().Newest; newest != 0 {
		t.Errorf("it has learned term %d from sides with open claims", newest)
	}
}

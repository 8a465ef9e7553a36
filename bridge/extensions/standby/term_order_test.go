package standby

import "testing"

// restart replaces a side with one that starts from the stored state.
func (w *wired) restart(t *testing.T, side Side, left Left) *Machine {
	t.Helper()
	m, err := New(w.sides[side].cfg, left, w.now)
	if err != nil {
		t.Fatal(err)
	}
	w.sides[side] = m
	return m
}

// A has the opening batch of B's term 8, but never received the Join.
func TestLostStartAfterUnfinishedJoin(t *testing.T) {
	w := newWired(t, Config{})
	a := w.restart(t, A, Left{State: State{Term: 6, Floor: 6}, Last: Position{24, 8}, Terms: []Term{6, 8}})
	a.Step(0, &Lose{})
	if a.Term != 9 {
		t.Errorf("term %d, want 9", a.Term)
	}
}

// The opening batch of term 8 arrives while A waits for a vote on term 7.
func TestClaimOvertakenByJoin(t *testing.T) {
	for _, message := range []Message{
		&Batches{Term: 6, Before: Position{23, 6}, Batches: []Batch{{ID: 8}}},
		&Snapshot{Term: 6, Last: Position{24, 8}, Terms: []Term{6, 8}},
	} {
		w := newWired(t, Config{Witness: true})
		a := w.restart(t, A, Left{State: State{Term: 6, Floor: 6}, Last: Position{23, 6}, Terms: []Term{6}})
		a.Step(0, &Lose{})
		a.Step(0, &FromOther{Line: Inner, Message: message})
		a.Step(0, &FromWitness{Message: &Voice{Number: 7, Given: true}})
		if a.Active() {
			t.Errorf("%T: active with the history %v", message, a.terms)
		}
	}
}

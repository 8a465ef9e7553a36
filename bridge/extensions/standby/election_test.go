package standby

import (
	"slices"
	"testing"
)

const (
	testPeriod   = 64
	testPatience = 4 * testPeriod
	testAfter    = 20 * testPeriod // TakeOverAfter
)

// newPairInSync returns a pair with a witness, in which A is active in term 3.
func newPairInSync(t *testing.T, c Config) *wired {
	t.Helper()
	c.Heartbeat = testPeriod
	c.Patience = testPatience
	c.Witness = true
	w := newWired(t, c)
	w.witness = NewWitness(Vote{}, c.TakeOverAfter, 0)
	w.run(20)
	w.wantInSync(t)
	return w
}

func (w *wired) wantInSync(t *testing.T) {
	t.Helper()
	a, b := w.sides[A], w.sides[B]
	if !a.Ready() || !b.Ready() || a.Active() == b.Active() || a.Claims() || b.Claims() {
		t.Fatalf("the pair is not in sync: A %+v with the claim %+v, B %+v with the claim %+v", a.State, a.claim, b.State, b.claim)
	}
}

// runAlone runs one side for so many T, without contact to the other. It returns the starts of its broker.
func (w *wired) runAlone(side Side, periods int) (begun []Begin) {
	w.drops = func(Message) bool { return true }
	for range 4 * periods {
		w.now += testPeriod / 4
		wasActive := w.sides[side].Active()
		w.step(side, &Tick{})
		if m := w.sides[side]; m.Active() && !wasActive {
			begun = append(begun, Begin{Term: m.Term, StoreLost: m.Lost})
		}
	}
	w.drops = nil
	return begun
}

// left returns what a side would find after a crash.
func (w *wired) left(side Side) Left {
	m := w.sides[side]
	return Left{State: m.State, Last: m.Last(), Terms: slices.Clone(m.terms)}
}

// The active continues alone and is then lost for good. Its standby was in sync, and missed that.
func TestTakeOverAfterAtAStandbyThatWasInSync(t *testing.T) {
	w := newPairInSync(t, Config{TakeOverAfter: testAfter})
	w.runAlone(A, 5)
	if begun := w.runAlone(B, 19); begun != nil {
		t.Fatalf("it begins %+v before TakeOverAfter", begun)
	}
	if begun := w.runAlone(B, 3); len(begun) != 1 || !begun[0].StoreLost {
		t.Errorf("it begins %+v, want one lost start", begun)
	}
}

// A complete standby must not lose its sequences because the witness was away for TakeOverAfter.
func TestTakeOverAfterWaitsForTheWitnessIfNothingIsLost(t *testing.T) {
	w := newPairInSync(t, Config{TakeOverAfter: testAfter})
	witness := w.witness
	w.witness = nil
	w.runAlone(B, 30)
	w.witness = witness
	if begun := w.runAlone(B, 1); len(begun) != 1 || begun[0].StoreLost {
		t.Errorf("it begins %+v, want one ordinary takeover", begun)
	}
}

// The peer has had further terms since this side last heard of it.
func TestTakeOverAfterExceedsTheWitnessesNumber(t *testing.T) {
	w := newWired(t, Config{Heartbeat: testPeriod, Witness: true, TakeOverAfter: testAfter})
	w.witness = NewWitness(Vote{Newest: 9, Base: 7}, testAfter, 0)
	w.restart(t, B, Left{State: State{Term: 5, Floor: 5}, Last: Position{10, 3}, Terms: []Term{3}})
	if begun := w.runAlone(B, 22); !slices.Equal(begun, []Begin{{Term: 10, StoreLost: true}}) {
		t.Errorf("it begins %+v, want a lost start in term 10", begun)
	}
}

// Both sides have lost data, and one dies before it has voted for the other.
func TestTakeOverAfterWhenThePeerDiesBeforeItVotes(t *testing.T) {
	for _, witness := range []bool{false, true} {
		w := newWired(t, Config{Heartbeat: testPeriod, Witness: witness, TakeOverAfter: testAfter})
		w.witness = NewWitness(Vote{Newest: 3, Base: 3}, testAfter, 0)
		for side, stands := range []Stands{A: Both, B: In} {
			w.restart(t, Side(side), Left{State: State{Term: 3, Stands: stands, Floor: 3}, Last: Position{10, 3}, Terms: []Term{3}, Lost: true})
		}
		w.drops = func(m Message) bool {
			_, is := m.(*Claim)
			return is
		}
		w.run(1)
		if !w.sides[A].Claims() {
			t.Fatal("A does not claim")
		}
		if begun := w.runAlone(A, 22); len(begun) != 1 || !begun[0].StoreLost {
			t.Errorf("witness %v: it begins %+v, want one lost start", witness, begun)
		}
	}
}

// An outdated side crashes just after the witness has voted for its lost start. It must not start without a gap.
func TestVoteForALostStartAllowsNoTakeover(t *testing.T) {
	w := newPairInSync(t, Config{})
	w.runAlone(A, 5)
	witness := w.witness
	w.runAlone(B, 3)
	w.witness = nil
	w.sides[B].Step(w.now, &Lose{})
	for _, o := range w.sides[B].Outputs() {
		if o, is := o.(*ToWitness); is {
			witness.Receive(w.now, B, o.Message)
		}
	}
	if !witness.Vote().Newest.Of(B) {
		t.Fatalf("the witness has voted for %d", witness.Vote().Newest)
	}
	w.restart(t, B, w.left(B))
	w.witness = witness
	if begun := w.runAlone(B, 10); begun != nil {
		t.Errorf("it begins %+v", begun)
	}
}

// A has voted for B, which crashed. A claims a lost start after TakeOverAfter, but the witness is new.
func TestCompletePeerReturnsDuringALostStart(t *testing.T) {
	w := newWired(t, Config{Heartbeat: testPeriod, Patience: testPatience, Witness: true, TakeOverAfter: testAfter})
	w.witness = NewWitness(Vote{}, testAfter, 0)
	w.restart(t, A, Left{State: State{Term: 3, Stands: Both, Floor: 4, Given: true}, Last: Position{10, 3}, Terms: []Term{3}})
	w.runAlone(A, 22)
	w.restart(t, B, Left{State: State{Term: 3, Stands: In, Floor: 4}, Last: Position{10, 3}, Terms: []Term{3}})
	w.run(20)
	w.wantInSync(t)
	if n := w.sides[A].Stats().Terms[LostStart] + w.sides[B].Stats().Terms[LostStart]; n != 0 {
		t.Errorf("%d lost starts, although both sides were complete", n)
	}
}

// The witness is down, both sides claim during an outage, and only the client network returns.
func TestActiveOutbidsItsStandby(t *testing.T) {
	w := newPairInSync(t, Config{})
	w.witness = nil
	w.sides[B].Floor = 4 // as after a restart
	w.drops = func(Message) bool { return true }
	w.run(3)
	w.drops = func(m Message) bool {
		switch m.(type) {
		case *Batches, *Join, *Snapshot:
			return true
		}
		return false
	}
	a := w.sides[A]
	waiting := a.Last().Index
	w.run(2)
	if a.Released() < waiting {
		t.Errorf("the active sends nothing: %+v, with the claim %+v", a.State, a.claim)
	}
}

// The standby claims while the witness is down, and then hears the active again.
func TestClaimEndsWhenThePeerIsActive(t *testing.T) {
	for name, c := range map[string]struct{ ordered, replaced bool }{
		"the witness returns":     {},
		"the witness is replaced": {replaced: true},
		"an order":                {ordered: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPairInSync(t, Config{})
			witness := w.witness
			w.witness = nil
			w.runAlone(B, 3)
			if c.ordered {
				w.step(B, &Lose{})
			}
			w.run(6)
			if c.replaced {
				witness = NewWitness(Vote{}, 0, w.now)
			}
			w.witness = witness
			w.run(6)
			w.wantInSync(t)
			if !w.sides[A].Active() || witness.Vote().Newest != 3 {
				t.Errorf("A is active: %v; the witness has term %d, want 3", w.sides[A].Active(), witness.Vote().Newest)
			}
		})
	}
}

package standby

import (
	"slices"
	"testing"

	"callboard/bridge/overlay/api"
)

// wired are two sides whose messages take no time.
type wired struct {
	now   api.Instant
	sides [2]*Machine
	drops func(Message) bool // nil: none
	lives [2]bool            // a side's reference answers

	witness *Witness // nil: none answers
}

func newWired(t *testing.T, c Config) *wired {
	w := &wired{lives: [2]bool{true, true}}
	for _, c.Side = range []Side{A, B} {
		var err error
		c.Life = 1
		if w.sides[c.Side], err = New(c, Left{}, 0); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

func (w *wired) step(side Side, in Input) {
	type due struct {
		side Side
		in   Input
	}
	for all := []due{{side, in}}; len(all) > 0; all = all[1:] {
		d := all[0]
		w.sides[d.side].Step(w.now, d.in)
		for _, o := range slices.Clone(w.sides[d.side].Outputs()) {
			if o, is := o.(*ToOther); is && (w.drops == nil || !w.drops(o.Message)) {
				all = append(all, due{d.side.Other(), &FromOther{Line: o.Line, Message: o.Message}})
			}
			if o, is := o.(*ToWitness); is && w.witness != nil {
				if answer := w.witness.Receive(w.now, d.side, o.Message); answer != nil {
					all = append(all, due{d.side, &FromWitness{Message: answer}})
				}
			}
		}
	}
}

// run lets so many T pass. An active stores a batch each turn.
func (w *wired) run(periods int) {
	for range 4 * periods {
		w.now += w.sides[A].quarters(1)
		for _, side := range []Side{A, B} {
			if w.lives[side] {
				w.step(side, &OuterLives{})
			}
			w.step(side, &Tick{})
			w.step(side, &Append{Bytes: 100})
		}
	}
}

// TestReference: without a witness, a side that is unplugged does not go on; nor when its
// line is back, and the reference answers before the other side does.
func TestReference(t *testing.T) {
	for _, plugged := range [][2]bool{{true, false}, {false, true}, {false, false}} {
		w := newWired(t, Config{Reference: true})
		w.run(10)
		w.drops = func(Message) bool { return true }
		for _, w.lives = range [][2]bool{plugged, {true, true}} {
			w.run(10)
			if active := [2]bool{w.sides[A].Active(), w.sides[B].Active()}; active != plugged {
				t.Errorf("plugged %v, then %v: active %v", plugged, w.lives, active)
			}
		}
		w.drops = nil
		if w.run(10); w.sides[A].Stands != In && w.sides[B].Stands != In {
			t.Errorf("plugged %v: the pair does not come back", plugged)
		}
	}
}

// TestSlowSnapshot: a standby joins by a snapshot that has taken longer than the window lasts.
func TestSlowSnapshot(t *testing.T) {
	w := newWired(t, Config{MaxBatches: 30})
	var first *Snapshot
	w.drops = func(m Message) bool {
		s, is := m.(*Snapshot)
		if first == nil {
			first = s
		}
		return is
	}
	w.run(100)
	w.step(B, &FromOther{Line: Inner, Message: first})
	if w.run(10); w.sides[B].Stands != In {
		t.Errorf("it stands %v at %v, the active is at %v", w.sides[B].Stands, w.sides[B].Last(), w.sides[A].Last())
	}
}

// TestSlowWitness: a lost start, as which each pair begins, keeps its number while the witness
// takes several T to store its voice.
func TestSlowWitness(t *testing.T) {
	w := newWired(t, Config{Witness: true, Patience: api.Second})
	w.run(5)
	if w.step(A, &FromWitness{Message: &Voice{Number: 1, Given: true, Asked: w.now}}); !w.sides[A].Active() {
		t.Errorf("it has gone on to claim %d", w.sides[A].Floor)
	}
}

// TestLeavesNotWhileClaiming: a side that leaves gets a turn with each input. If it claimed in
// those, each late voice would bring three more.
func TestLeavesNotWhileClaiming(t *testing.T) {
	w := newWired(t, Config{})
	w.run(10)
	w.sides[A].cfg.Witness = true // one that does not answer
	w.drops = func(Message) bool { return true }
	w.step(A, &Append{})
	w.step(A, &Switch{})
	if w.run(6); !w.sides[A].Claims() || w.sides[A].Leaves() {
		t.Errorf("claims %v, leaves %v", w.sides[A].Claims(), w.sides[A].Leaves())
	}
}

// TestIntent: when the active falls silent, the witness has the standby's voice stored before that
// is asked for, and has given none. If the active is heard again, it stores what it had before.
func TestIntent(t *testing.T) {
	for _, back := range []bool{false, true} {
		w := newWired(t, Config{Witness: true})
		w.witness = NewWitness(Vote{}, 0, 0)
		w.run(10)
		before, standby := w.witness.Vote(), w.sides[B]
		for w.witness.Vote() == before && !standby.Active() {
			w.now += standby.quarters(1)
			w.drops = func(Message) bool { return true }
			w.step(B, &Tick{})
		}
		ahead := w.witness.Vote()
		if standby.Active() || w.witness.vote != before {
			t.Fatalf("nothing was stored ahead of the voice %v", w.witness.vote)
		}
		if back {
			w.drops = nil
			if w.run(3); w.witness.Vote() != before || !w.sides[A].Active() {
				t.Errorf("the active is back: stored %v, expected %v; active %v", w.witness.Vote(), before, w.sides[A].Active())
			}
			continue
		}
		w.now += standby.quarters(2)
		if w.step(B, &Tick{}); !standby.Active() || w.witness.Vote() != ahead {
			t.Errorf("active %v by the voice %v; expected %v", standby.Active(), w.witness.Vote(), ahead)
		}
	}
}

package standbytest

import (
	"container/heap"
	"slices"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/overlay/api"
)

// electionFault causes a fault that starts or disturbs an election. Orders, replaced witnesses and
// faults during a claim are rare in other schedules.
func (w *world) electionFault() {
	s := pick(w.choice, w.sides[:])
	switch w.choice.Intn(8) {
	case 0:
		if w.Witness && w.sound() {
			w.replaceWitness()
		}
		w.fault()
	case 1:
		if s.up && !s.on && s.still == 0 {
			w.force(s)
		}
	case 2:
		w.kill(s, false)
	case 3:
		if s.up && s.on {
			s.obey(&standby.Switch{})
		}
	case 4:
		w.situation()
	default:
		w.fault()
	}
}

// awaitClaim continues until a side asks for votes, or for 8 T.
func (w *world) awaitClaim() {
	if w.until(w.now+8*period, w.claimIsOpen) {
		w.marks["faults during claims"]++
	}
	w.until(w.now+api.Instant(w.choice.Intn(8))*eighth, nil)
}

// replaceWitness starts a witness that has lost its data.
func (w *world) replaceWitness() {
	w.marks["new witness"]++
	w.tell("the witness is replaced")
	w.witness.w = standby.NewWitness(standby.Vote{}, w.after, w.now)
}

// outlive ends all faults but the death of one side. TakeOverAfter, if set, must then make the other side
// active, unless a replaced witness does not know the pair.
func (w *world) outlive(dead *side) {
	w.kill(dead, false)
	w.endFaults()
	survivor := dead.other()
	w.begin(survivor)
	w.until(w.now+api.Instant(w.after)+24*period, nil)
	if w.after == 0 || w.Witness && w.witness.w.Vote().Newest == 0 {
		return
	}
	w.marks["survivors"]++
	if !survivor.on {
		failf("the survivor never takes over: %v; witness %v", survivor, w.witness.w.Vote())
	}
}

// concludeElections checks that a repaired pair is ready for the next fault: no claim stays open, and a
// replaced witness learns of the pair.
func (w *world) concludeElections() {
	w.endFaults()
	concluded := func() bool {
		known := !w.Witness || w.witness.w.Vote().Newest != 0
		return known && w.sound() && !w.claimIsOpen()
	}
	if !w.until(w.now+40*period, concluded) {
		failf("an election never ends: %v; witness %v", w.sides, w.witness.w.Vote())
	}
}

// claimIsOpen reports whether a side asks for votes.
func (w *world) claimIsOpen() bool {
	return slices.ContainsFunc(w.sides[:], func(s *side) bool { return s.up && s.m.Claims() })
}

// endFaults repairs the network and the witness. Dead sides stay dead.
func (w *world) endFaults() {
	w.cut = map[way]int{}
	w.tears = false
	w.drop = 0
	w.slow = 0
	w.revive()
	w.events = slices.DeleteFunc(w.events, func(e *event) bool { return e.heals })
	heap.Init(&w.events)
}

// tornSaves returns how many of 10,000 saves end with the death of the process.
func (w *world) tornSaves() int {
	if w.Faults == Elections {
		return 1000
	}
	return 300
}

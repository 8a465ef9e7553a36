package standbytest

import (
	"slices"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/overlay/api"
)

// situations are sequences of faults that independent choices rarely produce. Each starts with a pair in sync.
var situations = []func(w *world, active, peer *side){
	(*world).crashDuringOrder,
	(*world).crashDuringSwitch,
	(*world).claimTogether,
	(*world).loseBothStores,
	(*world).restartUnseen,
}

// situation repairs the pair, and then runs one of the situations.
func (w *world) situation() {
	w.settle()
	w.tears = true
	active := w.active()
	pick(w.choice, situations)(w, active, active.other())
}

// separate cuts both lines between the sides for a time.
func (w *world) separate(length api.Instant) {
	w.part(slices.Concat(both(sideA, sideB, standby.Inner), both(sideA, sideB, standby.Outer)), length)
}

// crashDuringOrder forces the side that lost an election, and kills it while the witness votes.
func (w *world) crashDuringOrder(loser, peer *side) {
	w.separate(30 * period)
	w.until(w.now+4*period, nil)
	if loser.on {
		loser = peer
	}
	if !loser.up || loser.on || loser.still > 0 {
		return
	}
	w.kill(loser.other(), false)
	w.force(loser)
	w.until(w.now+api.Instant(w.choice.Intn(4))*eighth, nil)
	w.kill(loser, false)
	w.until(w.now+6*period, nil)
}

// crashDuringSwitch kills the standby just after it got the active's vote. The witness is new.
func (w *world) crashDuringSwitch(active, peer *side) {
	if w.Witness {
		w.replaceWitness()
	}
	active.obey(&standby.Switch{})
	w.until(w.now+2*period, func() bool { return active.m.Given })
	w.separate(8 * period)
	w.kill(peer, false)
	w.until(w.now+8*period, nil)
}

// claimTogether makes both sides claim while the witness is new, and so does not vote.
func (w *world) claimTogether(_, peer *side) {
	if w.Witness {
		w.replaceWitness()
	}
	w.separate(12 * period)
	if w.choice.Intn(2) == 0 { // a restart raises its floor
		w.kill(peer, w.choice.Intn(2) == 0)
	}
	w.until(w.now+12*period, nil)
}

// loseBothStores cuts the power of both sides. One of them dies again while they agree on a lost start.
func (w *world) loseBothStores(active, peer *side) {
	w.kill(active, true)
	w.kill(peer, true)
	w.begin(active)
	w.begin(peer)
	w.until(w.now+2*period, w.claimIsOpen)
	w.outlive(pick(w.choice, w.sides[:]))
}

// restartUnseen lets the active start new terms while its peer is out of date and cut off. It then dies.
func (w *world) restartUnseen(active, peer *side) {
	w.separate(30 * period)
	w.kill(peer, true)
	for range 2 {
		w.until(w.now+4*period, nil)
		w.kill(active, false)
		w.begin(active)
	}
	w.until(w.now+4*period, nil)
	w.outlive(active)
}

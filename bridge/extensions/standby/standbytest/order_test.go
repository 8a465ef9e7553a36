package standbytest

import (
	"testing"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/overlay/overlaytest"
)

// pairInSync returns a pair with a witness, once its standby has joined.
func pairInSync(t *testing.T) *world {
	t.Helper()
	w := newWorld(overlaytest.Bytes(nil), Config{Faults: Many, Witness: true})
	if !w.until(w.now+40*period, w.sound) {
		t.Fatal("the pair is never in sync")
	}
	return w
}

// reportFailure turns a checker's panic into a failure of the test. It must be deferred.
func reportFailure(t *testing.T) {
	if p := recover(); p != nil {
		t.Fatal(p)
	}
}

// The active side loses power and its peer. An operator forces it to take over while the witness's
// vote for the peer is in flight. Both become active, until the peer hears from the witness again.
func TestOrderRacesWithATakeover(t *testing.T) {
	defer reportFailure(t)
	w := pairInSync(t)
	forced := w.sides[0]
	if !forced.on {
		forced = forced.other()
	}
	peer := forced.other()
	w.part(append(both(sideA, sideB, standby.Inner), both(sideA, sideB, standby.Outer)...), 20*period)
	w.kill(forced, true)
	w.until(w.now+4*period, func() bool { return peer.m.Floor > peer.m.Term })
	w.begin(forced)
	w.until(w.now+1, nil)
	if peer.on {
		t.Fatal("the peer is active before the order")
	}
	w.force(forced)
	if !w.until(w.now+period, func() bool { return forced.on && peer.on }) {
		t.Fatalf("the sides are not both active: %v", w.sides)
	}
	w.promise(peer, len(peer.log))
	if !w.until(w.now+2*period, func() bool { return forced.on && !peer.on }) {
		t.Errorf("the peer has not stopped: %v", w.sides)
	}
	w.settle()
	w.finish()
}

// An outdated standby is killed while it carries out an order. The order must not count as its
// peer's vote afterwards, or an ordinary takeover would lose data without a gap.
func TestOrderDoesNotOutliveItsProcess(t *testing.T) {
	defer reportFailure(t)
	w := pairInSync(t)
	active := w.sides[0]
	outdated := active.other()
	w.part(append(both(sideA, sideB, standby.Inner), both(sideA, sideB, standby.Outer)...), 40*period)
	w.part(both(outdated.at, atWitness, standby.Outer), 8*period)
	w.kill(outdated, false)
	w.until(w.now+5*period, nil)
	if !active.on || active.m.Stands != standby.Alone {
		t.Fatalf("the active side is not alone: %v", w.sides)
	}
	w.force(outdated) // its claim does not reach the witness
	w.kill(outdated, false)
	if w.until(w.now+20*period, func() bool { return outdated.on }) {
		t.Errorf("the outdated side has taken over: %v", w.sides)
	}
}

// As above, but the forced side is active first, and has sent output when the peer's vote arrives.
func TestOrderOvertakesATakeover(t *testing.T) {
	defer reportFailure(t)
	w := pairInSync(t)
	forced := w.active()
	peer := forced.other()
	w.part(append(both(sideA, sideB, standby.Inner), both(sideA, sideB, standby.Outer)...), 20*period)
	w.kill(forced, true)
	for !peer.m.Claims() {
		w.until(w.now+1, nil)
	}
	w.last[way{atWitness, peer.at, standby.Outer}] = w.now + 6*eighth // its vote is slow
	w.begin(forced)
	w.force(forced)
	if !w.until(w.now+5*eighth, func() bool { return forced.on }) || peer.on {
		t.Fatalf("the forced side is not active first: %v", w.sides)
	}
	w.promise(forced, len(forced.log))
	w.until(w.now+3*period, nil)
	if peer.m.Stats().Terms[standby.TakeOver] != 1 || peer.on {
		t.Errorf("the peer has not taken over and stopped again: %v", w.sides)
	}
	w.settle()
	w.finish()
}

// An operator forces a standby that has just restarted. The active side still takes it for dead, and continues.
func TestOrderAtARestartedSide(t *testing.T) {
	defer reportFailure(t)
	w := newWorld(overlaytest.Bytes(nil), Config{Faults: Many})
	w.settle()
	active := w.active()
	forced := active.other()
	w.kill(forced, false)
	active.step(&standby.Dead{})
	w.begin(forced)
	w.force(forced)
	active.step(&standby.Tick{})
	if !forced.on || !active.on || active.m.Stands != standby.Alone {
		t.Fatalf("the sides are not both active and alone: %v", w.sides)
	}
	w.settle()
	w.finish()
}

// A slow line holds back the standby's acknowledgement until long after its takeover. The old active
// then sends output, which is harmless: the new one has stored it.
func TestAcknowledgementArrivesAfterATakeover(t *testing.T) {
	defer reportFailure(t)
	w := pairInSync(t)
	old := w.active()
	successor := old.other()
	w.delay(way{successor.at, old.at, standby.Inner}, w.now+6*period)
	w.until(w.now+period, nil)
	w.part(append(both(old.at, atWitness, standby.Outer), both(sideA, sideB, standby.Outer)...), 20*period)
	w.part([]way{{old.at, successor.at, standby.Inner}}, 20*period)
	w.until(w.now+4*period, nil)
	released := old.m.Released()
	if !successor.on {
		t.Fatalf("the standby has not taken over: %v", w.sides)
	}
	if !w.until(w.now+2*period, func() bool { return old.sent > int(released) }) {
		t.Errorf("the old active has sent nothing: %v", w.sides)
	}
	w.settle()
	w.finish()
}

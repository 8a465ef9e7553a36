package motion

import (
	"slices"
	"time"

	"callboard/bridge/drive/holds"
)

// holdAccount is the world's own account of one broker's hold.
type holdAccount struct {
	isHeld, wasHeld bool
	takerID         string
	heldAt          time.Duration
	submitted       []*order
}

// changeHold now and then holds, takes or releases the robot.
func (w *world) changeHold() {
	if !w.hasHolds || w.IntN(100) > 0 {
		return
	}
	b := w.active
	taker := w.senders[w.IntN(len(w.senders))]
	switch w.IntN(4) {
	case 0:
		w.after(b, 0, func() {
			w.noteHold(b, "")
			b.Hold(holds.Hold{})
		})
	case 1:
		w.after(b, 0, func() {
			if b.leaving { // it grants no take
				return
			}
			w.noteHold(b, taker.ID)
			b.Take(w.clock(b), holds.Hold{}, taker)
		})
	default:
		w.release(b)
	}
}

func (w *world) release(b *broker) {
	w.after(b, 0, func() {
		b.isHeld = false
		b.takerID = ""
		b.SetHolds(nil)
	})
}

// noteHold bars every motion that the broker has been given so far, also after a release.
func (w *world) noteHold(b *broker, takerID string) {
	for _, o := range b.submitted {
		o.barred = true
	}
	b.holdAccount = holdAccount{isHeld: true, wasHeld: true, takerID: takerID, heldAt: w.now}
}

func (b *broker) noteSubmit(o *order) {
	o.barred = b.isHeld && o.from.ID != b.takerID
	b.submitted = append(b.submitted, o)
}

// keep writes to the store. A write that reports failure may have happened.
func (w *world) keep(b *broker, list holds.List) {
	w.after(b, w.upTo(target), func() {
		err := w.authority(b)
		if b == w.active && (err == nil || w.IntN(2) == 0) {
			w.storedHold = list
		}
		b.Kept(w.clock(b), err)
	})
}

// checkHold compares what the active broker reports with the robot and the store.
func (w *world) checkHold() {
	b := w.active
	state := b.HoldState()
	if !state.Storing && state.StoreErr == nil {
		w.require(b.isHeld == (w.storedHold != nil), "17", "the store lacks a change that is reported as stored")
	}
	obeys := w.running.kind == Stop || w.running.from.ID == b.takerID
	if b.isHeld && !obeys {
		w.require(!state.Stopped, "16", "a hold is confirmed while the robot moves")
		w.require(w.now <= max(w.troubled, b.heldAt)+target, "16", "a held robot moves")
	}
}

// forbidsGoals is independent of the machine's own logic.
func forbidsGoals(limits []Limit) bool {
	return slices.ContainsFunc(limits, func(l Limit) bool {
		return !l.Pauses || l.Exceeded || slices.Contains([]float64{l.Forward, l.Backward, l.Sideways, l.Speed, l.Turn}, 0)
	})
}

// resume checks that a paused goal is still the latest command, and returns its new order.
func (w *world) resume(b *broker, c *Command) *order {
	paused := c.Payload.(*order)
	w.require(b.latest == paused, "18", "a goal was resumed after a stop or a newer motion")
	w.resumptions++
	o := &order{from: paused.from, kind: Goal, planned: paused.planned, barred: paused.barred, expires: w.now + time.Second, resumed: true}
	c.Payload = o
	b.submitted = append(b.submitted, o)
	return o
}

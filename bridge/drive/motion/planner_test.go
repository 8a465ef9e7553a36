package motion

import (
	"slices"
	"time"

	"callboard/player"
)

var planner = player.Addr{Interf: player.InterfacePlanner}

// guideTime is the longest that a planner takes for one step of an operation.
const guideTime = 30 * time.Millisecond

// guiding is an operation on the planner. The next one cancels it.
type guiding struct {
	op     Op
	end    func(error)
	active bool
}

// guide starts an operation, which performs step after a delay and then makes a round trip.
func (w *world) guide(b *broker, op Op, step func() error, end func(error)) {
	if b.guiding != nil {
		b.guiding.finish(ErrReplaced)
	}
	g := &guiding{op: op, end: end, active: true}
	b.guiding = g
	w.after(b, w.upTo(guideTime), func() {
		if !g.active {
			return
		}
		err := w.authority(b)
		if op == Recall && err == ErrInDoubt {
			err = nil
		}
		if err == nil && b.link.closed {
			err = ErrAway
		}
		if err == nil {
			err = step()
		}
		if err != nil {
			g.finish(err)
			return
		}
		b.link.flight = append(b.link.flight, func(lost error) { w.after(b, 0, func() { g.finish(lost) }) })
	})
}

func (g *guiding) finish(err error) {
	if g.active {
		g.active = false
		g.end(err)
	}
}

// sendGoal gives the planner a goal, which it may refuse or reach.
func (w *world) sendGoal(b *broker, c *Command, o *order) {
	o.link, w.written = b.link, o
	w.guide(b, Send, func() error {
		if w.now >= o.expires {
			return ErrExpired
		}
		w.write(b, o)
		return nil
	}, func(err error) {
		if err == nil && w.IntN(8) == 0 {
			err = errFault
		}
		o.abandoned = o.abandoned || err != nil
		if b.Sent(w.clock(b), c, err); err != nil {
			return
		}
		g := b.guiding
		w.after(b, w.upTo(2*time.Second), func() {
			if b.guiding == g && w.plan == o && !o.link.closed {
				w.plan, w.running, o.abandoned = nil, &order{kind: Stop}, true
				b.Finished(w.clock(b), c, nil)
			}
		})
	})
}

func (w *world) recall(b *broker, a Action) {
	ends := slices.Contains(a.Devices, planner)
	if ends {
		w.stops[a.Reason]++
		w.require(a.Reason == Held && b.wasHeld || a.Reason == Preempted || a.Reason == Requested || b.wasLimited && (a.Reason == Limited || a.Reason == Unknown) || w.mayStop(b), "4", "a recall for "+string(a.Reason)+" ended another motion")
		w.written.abandoned = true
	}
	w.guide(b, Recall, func() error {
		if w.IntN(20) == 0 {
			w.trouble()
			w.troubled += retry + guideTime
			return errFault
		}
		if ends {
			b.link.flight = append(b.link.flight, func(lost error) {
				if lost == nil {
					w.plan, w.disabledBy = nil, b
				}
			})
			w.write(b, &order{kind: Stop})
		}
		return nil
	}, func(err error) { b.Recalled(w.clock(b), a, err) })
}

func (w *world) park(b *broker) {
	w.require(len(b.told) == 0, "11", "a planner was parked under a limit")
	w.require(!b.isHeld, "15", "a planner was parked under a hold")
	w.guide(b, Park, func() error {
		w.require(w.written.kind == Stop || w.written.abandoned, "10", "a planner was parked during a motion")
		return nil
	}, func(err error) {
		if b.Parked(); err != ErrReplaced && w.disabledBy == b {
			w.disabledBy = nil
		}
	})
}

package motion

import (
	"errors"
	"math"
	"slices"
	"time"
)

// limiting is the world's account of limits.
type limiting struct {
	hasRules    bool
	pauses      bool // most limits pause goals
	resumptions int
	limits      []Limit
	changedAt   time.Duration // when limits last changed
	velocity    Twist         // of the running order, if that is a velocity
}

func (w *world) twist() (v Twist) {
	v.Linear[0], v.Linear[1], v.Angular[2] = 4*w.Float64()-2, float64(w.IntN(3)-1), 4*w.Float64()-2
	return v
}

func (w *world) limit() Limit {
	bound := func() float64 { return []float64{math.Inf(1), math.Inf(1), 0, w.Float64()}[w.IntN(4)] }
	l := Limit{Rule: "rule", Forward: bound(), Backward: bound(), Sideways: bound(), Speed: bound(), Turn: bound()}
	l.Pauses = w.pauses && w.IntN(8) > 0
	l.Exceeded = w.pauses && w.IntN(4) == 0
	return l
}

// changeLimits now and then begins, tightens, loosens or ends limits.
func (w *world) changeLimits() {
	if !w.hasRules || w.IntN(100) > 0 {
		return
	}
	var limits []Limit
	for range w.IntN(3) {
		limits = append(limits, w.limit())
	}
	w.restrict(limits)
}

func (w *world) restrict(limits []Limit) {
	w.limits, w.changedAt = limits, w.now
	for _, b := range w.brokers {
		w.tellLimits(b)
	}
}

func (w *world) tellLimits(b *broker) {
	limits := w.limits
	w.after(b, 0, func() {
		b.told, b.wasLimited = limits, b.wasLimited || len(limits) > 0
		b.Restrict(limits)
	})
}

// within is independent of the machine's own arithmetic.
func within(v Twist, limits []Limit) bool {
	x, y, yaw := v.Linear[0], v.Linear[1], v.Angular[2]
	return !slices.ContainsFunc(limits, func(l Limit) bool {
		return x > l.Forward || -x > l.Backward || math.Abs(y) > l.Sideways || math.Hypot(x, y) > l.Speed || math.Abs(yaw) > l.Turn
	})
}

// noFaster reports whether each part of v lies between zero and that of than.
func noFaster(v, than Twist) bool {
	between := func(a, b float64) bool { return min(0, b) <= a && a <= max(0, b) }
	return between(v.Linear[0], than.Linear[0]) && between(v.Linear[1], than.Linear[1]) && between(v.Angular[2], than.Angular[2])
}

// checkSend checks a Send, and notes the velocity that it writes.
func (w *world) checkSend(b *broker, a Action, o *order) {
	w.require(o.kind != Goal || !forbidsGoals(b.told), "11", "a goal was sent under a limit")
	if o.kind != Velocity {
		return
	}
	w.require((a.Reduction == nil) == within(o.twist, b.told), "11", "the reply does not show whether the velocity was reduced")
	if a.Reduction != nil {
		w.require(noFaster(a.Twist, o.twist), "13", "a limit raised a new velocity")
		o.twist = a.Twist
	}
	w.require(within(o.twist, b.told), "11", "a velocity above a limit was sent")
}

// checkSpeed requires the robot to be within limits that the broker has had time to enforce.
func (w *world) checkSpeed() {
	if len(w.limits) > 0 && w.now > max(w.troubled, w.changedAt)+target {
		w.require(w.running.kind != Goal || !forbidsGoals(w.limits), "12", "the robot follows a goal under a limit")
		w.require(w.running.kind != Velocity || within(w.velocity, w.limits), "12", "the robot runs above a limit")
	}
}

// failsWrite now and then fails a write that a limit requires, without ending the connection.
func (w *world) failsWrite() error {
	if w.IntN(10) > 0 {
		return nil
	}
	w.troubled = max(w.troubled, w.now+retry)
	return errFault
}

func (w *world) reduce(b *broker, a Action) {
	w.reductions++
	w.require(!a.Command.Payload.(*order).barred, "15", "a velocity was repeated after a hold")
	w.require(b == w.active && w.now >= w.storeDown, "7", "a deposed broker, or one in doubt, sent a velocity")
	w.require(a.Command.Payload == w.written, "13", "a velocity that had been replaced was sent again")
	w.require(within(a.Twist, b.told), "11", "a reduced velocity is above a limit")
	err := w.failsWrite()
	if err == nil {
		b.link.flight = append(b.link.flight, func(lost error) {
			if lost == nil {
				w.require(w.running.kind == Velocity && noFaster(a.Twist, w.velocity), "13", "a limit sped the robot up")
				w.velocity = a.Twist
			}
		})
	}
	b.Reduced(a, err)
}

// haltForLimit performs a Halt that may end any motion.
func (w *world) haltForLimit(b *broker, a Action) {
	w.require(a.Reason != Held && b.wasLimited || a.Reason == Held && b.wasHeld, "4", "a stop for a limit or hold that never applied")
	err := w.failsWrite()
	if w.written.abandoned = true; err == nil {
		w.write(b, &order{kind: Stop})
	}
	b.Halted(w.clock(b), a, err)
}

// restartPlayer now and then puts a robot that has lost its connection at rest.
func (w *world) restartPlayer() {
	if w.hasRules && w.IntN(2) == 0 {
		w.plan, w.running = nil, &order{kind: Stop}
	}
}

func isLimit(err error) bool { return errors.As(err, new(*LimitError)) }

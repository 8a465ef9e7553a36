// Package temporal implements sliding windows and past-time temporal logic over
// timed samples. Adding a sample takes amortized constant time at any bound.
//
// Times are whole microseconds in a float64, which is exact until the year 2255
// and lets a bound be infinite.
package temporal

import (
	"math"
	"slices"
)

// Function identifies what an operator computes.
type Function uint8

// The functions. The comments give the meaning of x and y in Series.Add, where
// true is 1 and false is 0.
const (
	Avg          Function = iota // x: the value
	Min                          // x: the value
	Max                          // x: the value
	Delta                        // x: the value
	Moved                        // x, y: the position
	Count                        // x: p
	Once                         // x: p
	Historically                 // x: p
	Since                        // x: p, y: q
	Elapsed                      // x: p
	Age                          // only the time counts
)

// Window is a function over the samples in [t − Far, t − Near].
type Window struct {
	Function  Function
	Near, Far float64 // µs
}

// Unread is the y of a sample that only starts the clock of Age.
const Unread = 1

// unreadAge is the least Age, in s, of an input without a reading. Only a reading has the age 0.
const unreadAge = 1e-6

// Micros converts seconds to whole microseconds.
func Micros(seconds float64) float64 { return math.RoundToEven(seconds * 1e6) }

// Bytes returns the most memory that the window's samples take at a rate in Hz.
func (w *Window) Bytes(rate float64) float64 {
	n := w.Far / 1e6 * rate
	if w.Function == Once || w.Function == Historically || w.Function == Since {
		n = min(w.Near/1e6*rate, w.Near/(w.Far-w.Near+1)) // overlapping intervals merge
	}
	return math.Exp2(math.Ceil(math.Log2(n+2))) * itemBytes
}

// Series is the history of one operator on one device. The zero value is empty.
// All calls must pass the same Window.
type Series struct {
	ring
	started     bool
	first, last float64 // times of the first and the latest sample

	// Avg, Min and Max: x aggregates the items after the folded ones.
	// Delta and Moved: the latest sample.
	// Since: y is the latest p. x is 1 once p has been false.
	// Elapsed: x is the latest sample, y the time of the latest true one.
	// Age: x is the gap before the latest reading. y is Unread while the input has had no reading.
	x, y float64

	// folded counts the oldest items, each of which holds the aggregate from itself
	// to the last folded one. Nothing is ever subtracted, so an infinite or huge
	// sample leaves no trace once it has left the window.
	folded int

	isInterrupted    bool // see Interrupt
	interruptedUntil float64
}

// Add takes a sample. A time before the latest sample's counts as that time. If the
// series needs more memory and the budget refuses, Add returns false, and the
// series must not be used again.
func (s *Series) Add(w *Window, t, x, y float64, b Budget) bool {
	if !s.started {
		s.started, s.first, s.last = true, t, t
		s.x, s.y = w.identity(), math.NaN()
	}
	if t < s.last && w.Function != Age {
		t = s.last
	}
	gap := t - s.last
	s.last = t
	switch w.Function {
	case Avg, Min, Max:
		s.slide(w, t)
		if math.IsNaN(x) {
			return true
		}
		s.x = w.combine(s.x, x)
		return s.push(item{t, x, 0}, b)
	case Delta, Moved:
		s.x, s.y = x, y
		s.drop(max(s.before(t-w.Far+1)-1, 0))
		return math.IsNaN(x) || math.IsNaN(y) || s.push(item{t, x, y}, b)
	case Count:
		s.drop(s.before(t - w.Far))
		return x == 0 || s.push(item{t: t}, b)
	case Once:
		return s.witness(w, t, x != 0, b)
	case Historically:
		return s.witness(w, t, x == 0, b)
	case Since:
		s.y = x
		if x == 0 {
			s.drop(s.n)
			s.x = 1
		}
		return s.witness(w, t, y != 0, b)
	case Elapsed:
		if s.x = x; x != 0 {
			s.y = t
		}
	case Age:
		s.x = gap
		s.y = y
	}
	return true
}

// Hold lets the latest sample stand until a later time t, as if it had been repeated all the time.
// It still counts once in Avg and Count, and takes no memory.
func (s *Series) Hold(w *Window, t float64) {
	if !s.started || t <= s.last || w.Function == Age {
		return
	}
	switch w.Function {
	case Avg, Min, Max:
		s.moveNewest(s.last, t)
	case Once, Historically, Since:
		s.moveNewest(s.last+w.Far, t+w.Far)
		if w.Function == Since && s.y == 0 && s.n > 0 { // each repetition would replace the earlier samples
			s.at(s.n - 1).x = t + w.Near
		}
	case Elapsed:
		if s.x != 0 {
			s.y = t
		}
	}
	s.last = t
}

// moveNewest changes the time of the newest item, if that is the latest sample's.
func (s *Series) moveNewest(from, to float64) {
	if s.n > 0 && s.at(s.n-1).t == from {
		s.at(s.n - 1).t = to
	}
}

// Latest returns the time of the latest sample, or up to which it was held.
func (s *Series) Latest() float64 { return s.last }

// Reach returns for how long after a sample the function's value can change without another.
func (w *Window) Reach() float64 {
	switch {
	case w.Function == Elapsed || w.Function == Age:
		return math.Inf(1)
	case math.IsInf(w.Far, 1):
		return w.Near
	}
	return w.Far
}

// witness maintains the disjoint intervals of time, from item.x to item.t, during
// which the window contains a sample that decides the operator.
func (s *Series) witness(w *Window, t float64, decides bool, b Budget) bool {
	s.drop(s.before(t))
	if !decides {
		return true
	}
	if s.n > 0 {
		if newest := s.at(s.n - 1); t+w.Near <= newest.t+1 {
			newest.t = t + w.Far
			return true
		}
	}
	return s.push(item{t: t + w.Far, x: t + w.Near}, b)
}

// slide drops the samples that have left an aggregate's window.
func (s *Series) slide(w *Window, t float64) {
	old := s.before(t - w.Far)
	s.drop(old)
	if s.folded -= old; s.folded >= 0 {
		return
	}
	for i := s.n - 2; i >= 0; i-- {
		s.at(i).x = w.combine(s.at(i).x, s.at(i+1).x)
	}
	s.folded, s.x = s.n, w.identity()
}

func (w *Window) identity() float64 {
	switch w.Function {
	case Min:
		return math.Inf(1)
	case Max:
		return math.Inf(-1)
	}
	return 0
}

func (w *Window) combine(a, b float64) float64 {
	switch w.Function {
	case Min:
		return min(a, b)
	case Max:
		return max(a, b)
	}
	return a + b
}

// Value returns the operator's value at time t, or at the latest sample if that is
// later. Durations are in seconds. It does not change the series, so the answer
// does not depend on who asked before.
func (s *Series) Value(w *Window, t float64) float64 {
	if !(t >= s.last) {
		t = s.last
	}
	switch w.Function {
	case Avg, Min, Max:
		return s.aggregate(w, t)
	case Delta, Moved:
		i := s.before(t-w.Far+1) - 1
		if i < 0 {
			return math.NaN()
		}
		if w.Function == Delta {
			return s.x - s.at(i).x
		}
		return math.Hypot(s.x-s.at(i).x, s.y-s.at(i).y)
	case Count:
		return float64(s.n - s.before(t-w.Far))
	case Once, Historically, Since:
		i := s.before(t)
		if decided := i < s.n && s.at(i).x <= t; decided != (w.Function == Historically) {
			return 1
		}
	case Elapsed:
		if !s.started {
			return math.NaN()
		}
		if s.x == 0 {
			return (t - s.y) / 1e6
		}
	case Age:
		if !s.started {
			return unreadAge
		}
		age := (t - s.last) / 1e6
		if s.y == Unread {
			return max(age, unreadAge)
		}
		return age
	}
	return 0
}

func (s *Series) aggregate(w *Window, t float64) float64 {
	from := s.before(t - w.Far)
	if from == s.n || t-s.first < w.Far {
		return math.NaN()
	}
	v := s.x
	if from < s.folded {
		v = w.combine(s.at(from).x, v)
	} else if from > s.folded { // only between samples
		v = w.identity()
		for i := from; i < s.n; i++ {
			v = w.combine(v, s.at(i).x)
		}
	}
	if w.Function == Avg {
		v /= float64(s.n - from)
	}
	return v
}

// Started reports whether the series has a sample.
func (s *Series) Started() bool { return s.started }

// Filled reports whether the window has the samples that its value needs at time t. Of a
// past-time interval it knows only whether it lies between the first and the latest sample.
func (s *Series) Filled(w *Window, t float64) bool {
	switch {
	case w.Function <= Moved:
		return !math.IsNaN(s.Value(w, t))
	case w.Function == Elapsed:
		return s.started
	}
	return s.started && s.first <= max(t, s.last)-w.Near && s.last >= t-w.Far
}

// IsFilling reports whether a sample before the first one could change the window's value at time t.
// A function without a bound describes only the time since then.
func (s *Series) IsFilling(w *Window, t float64) bool {
	switch {
	case !s.started:
		return true
	case w.Function >= Elapsed, w.Function == Since && s.x != 0:
		return false
	}
	return max(t, s.last)-s.first < w.Reach()
}

// IsUnread reports whether a series of Age has had no reading.
func (s *Series) IsUnread() bool { return !s.started || s.y == Unread }

// Clone returns a copy with samples of its own. It returns false if the budget refuses.
func (s *Series) Clone(b Budget) (Series, bool) {
	clone := *s
	clone.items = slices.Clone(s.items)
	return clone, b.Reserve(len(s.items) * itemBytes)
}

// Span returns the seconds from the first sample to time t, or NaN if there is none.
func (s *Series) Span(t float64) float64 {
	if !s.started {
		return math.NaN()
	}
	return (max(t, s.last) - s.first) / 1e6
}

// Neutral returns the value that the function has while no sample contributes to it. It is NaN
// if some of the samples give no bound on the value of all.
func (w *Window) Neutral() float64 {
	switch w.Function {
	case Min, Max, Count, Once:
		return w.identity()
	case Historically:
		return 1
	}
	return math.NaN()
}

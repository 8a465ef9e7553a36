package temporal

import "math"

// Bounds says how far missing samples could move the value of a window. The true value lies in the
// smallest range that has Low, High and the present value.
type Bounds struct {
	Low, High float64
	// IsFilling says that the samples are missing only because history is young.
	IsFilling bool
	// IsUsable says that the present value counts where a number is needed, because no sample may ever make it exact.
	IsUsable bool
}

// Unbounded is the Bounds of a window whose samples tell nothing.
func Unbounded() Bounds { return Bounds{Low: math.Inf(-1), High: math.Inf(1)} }

func towards(limit float64) Bounds { return Bounds{Low: limit, High: limit} }

// Union returns the bounds of a window that lacks samples for two reasons.
func (b Bounds) Union(other Bounds) Bounds {
	return Bounds{Low: min(b.Low, other.Low), High: max(b.High, other.High)}
}

// Fixes reports whether a present value is the only possible one.
func (b Bounds) Fixes(value float64) bool { return b.Low == value && b.High == value }

// BoundsOf returns those of a window that lacks samples.
func BoundsOf(w *Window) Bounds {
	const manySamples = 1 << 30
	switch w.Function {
	case Min:
		return towards(math.Inf(-1))
	case Max:
		return towards(math.Inf(1))
	case Count:
		return towards(manySamples)
	case Once:
		return towards(1)
	case Historically:
		return towards(0)
	case Since:
		return Bounds{Low: 0, High: 1}
	}
	return Unbounded()
}

// FillingBounds returns those of a window that lacks only the samples before its first.
func FillingBounds(w *Window) Bounds {
	switch {
	case w.Function <= Moved: // they have no value yet
		return Unbounded()
	case w.Function == Since: // earlier samples can only make it true
		return towards(1)
	}
	return BoundsOf(w)
}

// Bias records the samples of Avg, Min or Max that a missing robot could lower or raise.
type Bias struct {
	bounds      Bounds
	first, last float64 // times of the latest run of such samples
	until       float64 // up to which a run that is too long to tolerate stays in the window
}

// NewBias returns a Bias without samples.
func NewBias() *Bias { return &Bias{last: math.Inf(-1), until: math.Inf(-1)} }

// Take notes such a sample at time t, before the series gets it. A run of up to a timeout is tolerated.
func (b *Bias) Take(s *Series, w *Window, t, timeout float64, isTooHigh bool) {
	bounds := towards(math.Inf(1))
	if isTooHigh {
		bounds = towards(math.Inf(-1))
	}
	if earlier, isBiased := b.At(s, t); isBiased {
		bounds = bounds.Union(earlier)
	}
	b.bounds = bounds
	if b.last != s.last {
		b.first = t
	}
	b.last = max(t, s.last)
	if run := b.last - b.first; run > timeout && !Tolerates(w.Far, run) {
		b.until = b.last + w.Far
	}
}

// At returns the bounds of a series' value at time t. It reports false if the value is exact. b may be nil.
func (b *Bias) At(s *Series, t float64) (Bounds, bool) {
	if b == nil {
		return Bounds{}, false
	}
	return b.bounds, b.last == s.last || t <= b.until
}

// Until returns the time up to which earlier samples keep the value inexact, or -Inf. b may be nil.
func (b *Bias) Until() float64 {
	if b == nil {
		return math.Inf(-1)
	}
	return b.until
}

// Shift adds some µs to all times, because the clock has been set.
func (b *Bias) Shift(step float64) {
	b.first += step
	b.last += step
	b.until += step
}

package temporal

import "math"

// Bounds says what the samples of an incomplete window tell about its value.
type Bounds struct {
	// Extreme is the value that the missing samples could give at most. The true one lies between it and the present one.
	Extreme float64
	// Neutral is the value without any samples. It is NaN if the samples tell nothing.
	Neutral float64
	// IsTight says that the true value lies between Neutral and Extreme, or the present one. A comparison
	// that agrees on all three is decided.
	IsTight bool
	// IsFilling says that the samples are missing only because history is young.
	IsFilling bool
	// IsUsable says that the present value counts where a number is needed, because no sample may ever make it exact.
	IsUsable bool
}

// Unbounded is the Bounds of a window whose samples tell nothing.
func Unbounded() Bounds { return Bounds{Neutral: math.NaN(), Extreme: math.NaN()} }

func tooHigh() Bounds { return Bounds{Neutral: math.Inf(1), Extreme: math.Inf(-1)} }
func tooLow() Bounds  { return Bounds{Neutral: math.Inf(-1), Extreme: math.Inf(1)} }

// BoundsOf returns those of a window that lacks samples.
func BoundsOf(w *Window) Bounds {
	const manySamples = 1 << 30
	switch w.Function {
	case Min:
		return tooHigh()
	case Max:
		return tooLow()
	case Count, Once:
		return Bounds{Neutral: 0, Extreme: manySamples}
	case Historically:
		return Bounds{Neutral: 1, Extreme: 0}
	}
	return Unbounded()
}

// FillingBounds returns those of a window that lacks only the samples before its first.
func FillingBounds(w *Window) Bounds {
	switch {
	case w.Function <= Moved: // they have no value yet
		return Unbounded()
	case w.Function == Since: // earlier samples can only make it true
		return BoundsOf(&Window{Function: Once})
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
	bounds := tooLow()
	if isTooHigh {
		bounds = tooHigh()
	}
	if earlier, isBiased := b.At(s, t); isBiased && earlier != bounds {
		bounds = Unbounded()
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

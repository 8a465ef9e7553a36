package condition

import "math"

// valueRange is the values that a part of a term can have. False is 0 and true is 1.
type valueRange struct {
	interval // empty if the value is always NaN
	mayBeNaN bool
}

func noValues() valueRange  { return valueRange{interval: interval{math.Inf(1), math.Inf(-1)}} }
func anyTruth() valueRange  { return valueRange{interval: interval{0, 1}} }
func anyNumber() valueRange { return valueRange{interval{math.Inf(-1), math.Inf(1)}, true} }

func exactly(x float64) valueRange { return noValues().with(x) }

// with returns the smallest range that also has x.
func (r valueRange) with(x float64) valueRange {
	if math.IsNaN(x) {
		r.mayBeNaN = true
		return r
	}
	r.lo = min(r.lo, x)
	r.hi = max(r.hi, x)
	return r
}

func (r valueRange) union(other valueRange) valueRange {
	return valueRange{interval{min(r.lo, other.lo), max(r.hi, other.hi)}, r.mayBeNaN || other.mayBeNaN}
}

// truth returns the result of a condition that has the range.
func (r valueRange) truth() truth {
	if r.lo != r.hi {
		return unknown
	}
	return truthOf(r.lo != 0)
}

// appendTurningPoints appends the ends of the range, and the zeros and NaN if it has them.
func (r valueRange) appendTurningPoints(points []float64) []float64 {
	if r.mayBeNaN {
		points = append(points, math.NaN())
	}
	if r.lo <= r.hi {
		points = append(points, r.lo, r.hi)
	}
	if r.lo < 0 && r.hi >= 0 || r.lo <= 0 && r.hi > 0 {
		points = append(points, math.Copysign(0, -1), 0)
	}
	return points
}

// rangeFunc returns the range of an operation's result from those of its operands.
type rangeFunc func(x, y valueRange) valueRange

// piecewise makes the rangeFunc of a function that is monotonic in each operand on each side of 0.
func piecewise(f func(x, y float64) float64) rangeFunc {
	return func(x, y valueRange) valueRange {
		var xRoom, yRoom [5]float64
		ys := y.appendTurningPoints(yRoom[:0])
		result := noValues()
		for _, a := range x.appendTurningPoints(xRoom[:0]) {
			for _, b := range ys {
				result = result.with(f(a, b))
			}
		}
		return result
	}
}

func piecewiseUnary(f func(float64) float64) rangeFunc {
	return piecewise(func(x, _ float64) float64 { return f(x) })
}

func ordering(holds func(x, y float64) bool) rangeFunc {
	return piecewise(func(x, y float64) float64 { return numberOfTruth(holds(x, y)) })
}

func numberOfTruth(holds bool) float64 {
	if holds {
		return 1
	}
	return 0
}

var (
	rangeOfAtMost  = ordering(func(x, y float64) bool { return x <= y })
	rangeOfAtLeast = ordering(func(x, y float64) bool { return x >= y })
	rangeOfAnd     = piecewise(math.Min)
	rangeOfOr      = piecewise(math.Max)
	rangeOfNot     = piecewiseUnary(func(x float64) float64 { return 1 - x })
	rangeOfTrunc   = piecewiseUnary(math.Trunc)
	rangeOfPower   = piecewise(math.Pow) // valid only for a constant whole exponent
)

func rangeOfEqual(x, y valueRange) valueRange {
	return rangeOfAnd(rangeOfAtMost(x, y), rangeOfAtLeast(x, y))
}

func rangeOfInt(x, unused valueRange) valueRange {
	if x.mayBeNaN || x.lo <= math.MinInt || x.hi >= math.MaxInt { // the result depends on the processor
		return anyNumber()
	}
	return rangeOfTrunc(x, unused)
}

// unaryRanges and binaryRanges have the operators and functions that pass a range on.
var unaryRanges = map[string]rangeFunc{
	"!":     rangeOfNot,
	"not":   rangeOfNot,
	"-":     piecewiseUnary(func(x float64) float64 { return -x }),
	"+":     piecewiseUnary(func(x float64) float64 { return x }),
	"float": piecewiseUnary(func(x float64) float64 { return x }),
	"int":   rangeOfInt,
	"abs":   piecewiseUnary(math.Abs),
	"floor": piecewiseUnary(math.Floor),
	"ceil":  piecewiseUnary(math.Ceil),
	"round": piecewiseUnary(math.Round),
	"sqrt":  piecewiseUnary(math.Sqrt),
	"exp":   piecewiseUnary(math.Exp),
	"log":   piecewiseUnary(math.Log),
	"deg":   piecewiseUnary(radians),
}

var binaryRanges = map[string]rangeFunc{
	"&&":    rangeOfAnd,
	"and":   rangeOfAnd,
	"||":    rangeOfOr,
	"or":    rangeOfOr,
	"<":     ordering(func(x, y float64) bool { return x < y }),
	">":     ordering(func(x, y float64) bool { return x > y }),
	"<=":    rangeOfAtMost,
	">=":    rangeOfAtLeast,
	"==":    rangeOfEqual,
	"!=":    func(x, y valueRange) valueRange { return rangeOfNot(rangeOfEqual(x, y), exactly(0)) },
	"+":     piecewise(func(x, y float64) float64 { return x + y }),
	"-":     piecewise(func(x, y float64) float64 { return x - y }),
	"*":     piecewise(func(x, y float64) float64 { return x * y }),
	"/":     piecewise(func(x, y float64) float64 { return x / y }),
	"min":   piecewise(func(x, y float64) float64 { return extremeOf([]float64{x, y}, false) }),
	"max":   piecewise(func(x, y float64) float64 { return extremeOf([]float64{x, y}, true) }),
	"hypot": piecewise(math.Hypot),
}

//go:build !quick

package chart

import (
	"math"
	"strconv"

	"gonum.org/v1/plot"
)

// exactTicks are the library's ticks. It rounds the labels of a narrow range, such as 1 to 1.05, to the same number.
func exactTicks(low, high float64) []plot.Tick {
	ticks := plot.DefaultTicks{}.Ticks(low, high)
	for i, tick := range ticks {
		shown, err := strconv.ParseFloat(tick.Label, 64)
		if err == nil && math.Abs(shown-tick.Value) > (high-low)/1000 { // a minor tick has no label
			ticks[i].Label = strconv.FormatFloat(tick.Value, 'g', 14, 64)
		}
	}
	return ticks
}

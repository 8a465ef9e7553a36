//go:build !quick

package chart

import (
	"unicode/utf8"

	"callboard/internal/phrase"
)

// Lengths of a robot's label, in characters.
const (
	legendNameLength   = 20
	rowNameLength      = 32
	maxExtraNameLength = 28
)

const characterWidth = 7 // px, on average

// measureExtraNameLength returns the number of characters that a legend lacks for the names of trials.
func (d *Chart) measureExtraNameLength() (extra int) {
	if !d.hasTrials {
		return 0
	}
	for _, r := range d.robots {
		extra = max(extra, utf8.RuneCountInString(r.name)-legendNameLength)
	}
	return min(extra, maxExtraNameLength)
}

// legendWidth returns the width of the legends, in pixels.
func (d *Chart) legendWidth() float64 {
	return float64(legendWide + characterWidth*d.extraNameLength)
}

func (d *Chart) legendName(r *drawnRobot) string {
	return phrase.Cut(r.name, legendNameLength+d.extraNameLength)
}

//go:build !quick

package chart

import (
	"strings"
	"unicode"

	"callboard/internal/safetext"

	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/vg"
)

// vectorCanvas keeps characters that XML forbids out of an SVG. The library escapes only markup.
type vectorCanvas struct{ vg.CanvasWriterTo }

// FillString implements vg.Canvas. It shows control characters as tables do.
func (c vectorCanvas) FillString(face font.Face, at vg.Point, text string) {
	c.CanvasWriterTo.FillString(face, at, strings.Map(xmlRune, safetext.Line(text))) // Map also replaces invalid UTF-8
}

func xmlRune(r rune) rune {
	if r == 0xfffe || r == 0xffff {
		return unicode.ReplacementChar
	}
	return r
}

package chart

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// MaxSeries is the number of series that a Sweep can tell apart by colour and symbol.
const MaxSeries = 24

// Sweep is a chart of results against one parameter, with a panel for each result.
type Sweep struct {
	Title  string
	Axis   string   // the parameter along x
	Ticks  []string // its values; numbers are drawn to scale
	Series []string // names of the other parameters' combinations; at most MaxSeries
	Panels []SweepPanel

	IsCategorical bool // the ticks are names even if they look like numbers, so no line joins them
}

// SweepPanel is one result of a sweep.
type SweepPanel struct {
	Name   string
	Share  bool // its values lie between 0 and 1
	Points []SweepPoint

	NonNegative bool // its axis and its intervals end at 0
}

// SweepPoint is a mean and its confidence interval.
type SweepPoint struct {
	Tick, Series int // indexes
	Mean         float64
	Interval     *[2]float64 // nil if unknown
}

// Save writes the chart as SVG if name ends in .svg, and otherwise as PNG.
func (s *Sweep) Save(name string) error { return save(name, s.draw) }

func save(name string, draw func(out io.Writer, svg bool) error) error {
	out, err := os.Create(name)
	if err != nil {
		return err
	}
	if err := draw(out, strings.EqualFold(filepath.Ext(name), ".svg")); err != nil {
		out.Close()
		return fmt.Errorf("drawing %s: %w", name, err)
	}
	return out.Close()
}

package experiment

import (
	"encoding/csv"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"

	"callboard/bridge/config"
	"callboard/internal/safetext"
)

// Cell is a value in a named column: a string, a Setting, a number, or a pointer to a number that
// may be nil.
type Cell struct {
	Name  string
	Value any
}

// Setting is the value of a parameter. Unlike a string, it stays a number in CSV if it is negative.
type Setting string

// Text returns the exact value, or "" if there is none.
func (c Cell) Text() string {
	switch v := c.Value.(type) {
	case nil:
		return ""
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case *float64:
		return pointerText(v)
	case *int:
		return pointerText(v)
	case *uint64:
		return pointerText(v)
	}
	return fmt.Sprint(c.Value)
}

func pointerText[T any](v *T) string {
	if v == nil {
		return ""
	}
	return Cell{Value: *v}.Text()
}

var decimalNumber = regexp.MustCompile(`^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$`)

// CSVText is Text, escaped so that a spreadsheet does not evaluate it.
func (c Cell) CSVText() string {
	switch v := c.Value.(type) {
	case string:
		return safetext.Cell(v)
	case Setting:
		if !decimalNumber.MatchString(string(v)) {
			return safetext.Cell(string(v))
		}
	}
	return c.Text()
}

// CSV writes rows of cells. The names in the first row are its header.
type CSV struct {
	out       *csv.Writer
	hasHeader bool
}

// NewCSV returns a CSV that has written nothing.
func NewCSV(w io.Writer) *CSV { return &CSV{out: csv.NewWriter(w)} }

// WriteHeader writes the names of the cells, unless there is a header already.
func (c *CSV) WriteHeader(cells []Cell) error {
	if c.hasHeader {
		return nil
	}
	c.hasHeader = true
	return c.writeLine(cells, func(cell Cell) string { return safetext.Cell(cell.Name) })
}

// Write writes a row without delay.
func (c *CSV) Write(cells []Cell) error {
	if err := c.WriteHeader(cells); err != nil {
		return err
	}
	return c.writeLine(cells, Cell.CSVText)
}

func (c *CSV) writeLine(cells []Cell, text func(Cell) string) error {
	line := make([]string, len(cells))
	for i, cell := range cells {
		line[i] = text(cell)
	}
	return c.out.WriteAll([][]string{line})
}

// Cells returns the columns of a run in CSV. They depend only on the flags, so the files of
// different seeds can be joined. New columns go last, for programs that count them.
func (r *Result) Cells(c *Config) []Cell {
	cells := []Cell{
		{"seed", r.Seed}, {"outcome", r.Outcome}, {"digest", r.Digest},
		{"rule", r.Rule}, {"robot", r.Robot}, {"time", r.Time}, {"message", r.Message},
	}
	var coverage *float64
	if lowest, ok := r.Coverage(); ok {
		coverage = &lowest.Share
	}
	cells = append(cells, r.ValueCells(c.Measures)...)
	cells = append(cells, Cell{"coverage", coverage}, Cell{"distance", r.Distance})
	for i := range c.Scenario.Config.Rules {
		cells = append(cells, r.limitCells(i, &c.Scenario.Config.Rules[i])...)
	}
	cells = append(cells, Cell{"collisions", r.Collisions}, Cell{"world", r.World})
	rules, _ := c.Scenario.Rules(c.Rules) // New has checked them
	return slices.Concat(cells, r.Combination.Cells(), r.SkippedCells(c.Measures), ArrivalCells(Goals(rules), r.Rules))
}

// limitCells returns how often a configured rule restricted the robots. The cells are empty if the
// run did not reach its end.
func (r *Result) limitCells(index int, rule *config.Rule) (cells []Cell) {
	if !rule.Restricts() {
		return nil
	}
	suffixes := []string{".count", ".seconds", ".blind_count", ".blind_seconds"}
	if rule.Latch {
		suffixes = append(suffixes, ".latches")
	}
	var values [5]any
	if index < len(r.Rules) {
		limit := r.Rules[index].Limit
		values = [5]any{limit.Count, limit.Seconds, limit.BlindCount, limit.BlindSeconds, len(limit.Latches)}
	}
	for i, suffix := range suffixes {
		cells = append(cells, Cell{rule.Name + suffix, values[i]})
	}
	return cells
}

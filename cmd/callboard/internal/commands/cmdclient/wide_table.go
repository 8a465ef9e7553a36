package cmdclient

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

// valuesMark encloses the selected values in the rows of a NotificationTable with DefersValues.
// Neither cells nor JSON contain it.
const valuesMark = "\x00"

// WideFlag returns the flag --wide.
func WideFlag() cli.Flag {
	return &cli.BoolFlag{Name: "wide", Usage: "with --csv, give each element of a selected list its own column"}
}

// CheckWide refuses --wide without the flags that it needs.
func CheckWide(c *cli.Context) error {
	if c.Bool("wide") && !(c.Bool("csv") && c.IsSet("select")) {
		return cmdutil.Usagef("--wide needs --csv and --select, such as --select laser.ranges --csv --wide")
	}
	return nil
}

// WideTable spreads selected lists over columns. It takes single rows of a NotificationTable with
// DefersValues. The rows that are measured before the header is printed decide the columns.
type WideTable struct {
	names  []string
	widths []int // elements of each name's longest list; 0: it has one plain column
}

// NewWideTable returns a table for the names of the selected values.
func NewWideTable(names []string) *WideTable {
	return &WideTable{names: names, widths: make([]int, len(names))}
}

// Measure makes room for the lists of a row.
func (t *WideTable) Measure(row []byte) {
	_, values, _ := splitRow(row)
	for i, name := range t.names {
		t.widths[i] = max(t.widths[i], len(elementsOf(values[name])))
	}
}

// HasList reports whether a measured row had a list with elements.
func (t *WideTable) HasList() bool { return slices.Max(t.widths) > 0 }

// Columns returns the names of the columns, such as laser.ranges[0].
func (t *WideTable) Columns() (columns []string) {
	for i, name := range t.names {
		if t.widths[i] == 0 {
			columns = append(columns, name)
		}
		for index := range t.widths[i] {
			columns = append(columns, name+"["+strconv.Itoa(index)+"]")
		}
	}
	return columns
}

// AppendRow appends a row as CSV. A short list leaves cells empty. The last cell of a list that is
// too long holds all remaining elements as JSON; overflowed has the names of such lists.
func (t *WideTable) AppendRow(dst, row []byte) (_ []byte, overflowed []string) {
	before, values, after := splitRow(row)
	dst = append(dst, before...)
	for i, name := range t.names {
		cells := elementsOf(values[name])
		width := t.widths[i]
		if len(cells) > width {
			overflowed = append(overflowed, name)
		}
		switch {
		case cells == nil || width == 0:
			cells = [][]byte{values[name]}
		case len(cells) > width:
			cells[width-1] = slices.Concat([]byte("["), bytes.Join(cells[width-1:], []byte(",")), []byte("]"))
		}
		for index := range max(width, 1) {
			dst = append(dst, ',')
			if index < len(cells) {
				dst = appendValue(dst, cells[index])
			}
		}
	}
	return append(dst, after...), overflowed
}

// splitRow returns a row's selected values by name, and the CSV before and after them.
func splitRow(row []byte) (before []byte, values map[string][]byte, after []byte) {
	before, rest, _ := bytes.Cut(row, []byte(valuesMark))
	object, after, _ := bytes.Cut(rest, []byte(valuesMark))
	return before, maps.Collect(Members(object)), after
}

// elementsOf returns the elements of a JSON list, or nil for any other value.
func elementsOf(value []byte) [][]byte {
	var list []json.RawMessage
	if json.Unmarshal(value, &list) != nil || list == nil {
		return nil
	}
	elements := make([][]byte, len(list))
	for i, element := range list {
		elements[i] = element
	}
	return elements
}

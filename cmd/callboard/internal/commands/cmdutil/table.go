package cmdutil

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"callboard/internal/phrase"
	"callboard/internal/safetext"
	"callboard/internal/sorting"
)

// Table is rows of cells under headings.
type Table struct {
	Headings []string
	Right    map[int]bool // columns of numbers
	Spare    []int        // columns that give way where there is no room, in that order
	Rows     [][]string
}

// Add appends a row.
func (t *Table) Add(cells ...string) { t.Rows = append(t.Rows, cells) }

// Sort sorts the rows by their cells, r2 before r10.
func (t *Table) Sort() {
	sorting.SortStableFunc(t.Rows, func(a, b []string) int { return slices.CompareFunc(a, b, phrase.Compare) })
}

// Lines prints a line for each row, for programs: a word for what it is, the
// first cell, and the others as heading=cell.
func (t *Table) Lines(w io.Writer, kind string) {
	for _, row := range t.Rows {
		fields := []string{kind, row[0]}
		for i, cell := range row[1:] {
			if strings.ContainsAny(cell, " \t\n\"") {
				cell = strconv.Quote(cell)
			}
			fields = append(fields, strings.ToLower(t.Headings[i+1])+"="+cell)
		}
		fmt.Fprintln(w, safetext.Line(strings.Join(fields, " ")))
	}
}

// escaped returns the headings and then the rows, safe to print.
func (t *Table) escaped() [][]string {
	rows := append([][]string{t.Headings}, t.Rows...)
	for i, row := range rows {
		rows[i] = make([]string, len(row))
		for j, cell := range row {
			rows[i][j] = safetext.Line(cell)
		}
	}
	return rows
}

// printTabs prints the headings and rows separated by tabs.
func (t *Table) printTabs(w io.Writer) {
	for _, row := range t.escaped() {
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}
}

// Print prints the rows under their headings, in columns as wide as they need.
// Where that is wider than width (0: as wide as it is), spare columns are left
// out, then the widest texts are cut, and at last the lines. It returns the headings
// left out.
func (t *Table) Print(w io.Writer, s Style, width int) (left []string) {
	rows := t.escaped()
	widths := make([]int, len(t.Headings))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	columns, left := t.fit(widths, width)
	line := func(row []string, decorate func(string) string) {
		var b strings.Builder
		for n, i := range columns {
			if n > 0 {
				b.WriteString("  ")
			}
			cell := phrase.Cut(row[i], widths[i])
			if t.Right[i] {
				b.WriteString(strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell)) + cell)
			} else {
				b.WriteString(Pad(cell, widths[i]))
			}
		}
		text := strings.TrimRight(b.String(), " ")
		if width > 0 {
			text = phrase.Cut(text, width)
		}
		fmt.Fprintln(safetext.Raw(w), decorate(text))
	}
	line(rows[0], s.Bold)
	for _, row := range rows[1:] {
		line(row, func(text string) string { return text })
	}
	return left
}

// narrowest is to how few characters a column of texts is cut: a device's name has
// room, and that there are more.
const narrowest = 14

// fit returns the columns that have room in so many characters, and the headings
// of the others. It makes the widest columns of texts narrower where needed.
func (t *Table) fit(widths []int, width int) (columns []int, left []string) {
	for i := range widths {
		columns = append(columns, i)
	}
	total := func() int {
		sum := 2 * (len(columns) - 1)
		for _, i := range columns {
			sum += widths[i]
		}
		return sum
	}
	if width <= 0 {
		return columns, nil
	}
	for _, gone := range t.emptyFirst() {
		if total() <= width {
			break
		}
		columns = slices.DeleteFunc(columns, func(i int) bool { return i == gone })
		left = append(left, t.Headings[gone])
	}
	for total() > width {
		widest := -1
		for _, i := range columns {
			if !t.Right[i] && widths[i] > narrowest && (widest < 0 || widths[i] > widths[widest]) {
				widest = i
			}
		}
		if widest < 0 {
			break
		}
		widths[widest]--
	}
	return columns, left
}

// emptyFirst returns the spare columns in the order in which they are left out:
// those in which no row has anything come first.
func (t *Table) emptyFirst() []int {
	empty := func(i int) bool {
		return !slices.ContainsFunc(t.Rows, func(row []string) bool { return row[i] != "-" })
	}
	order := slices.Clone(t.Spare)
	sorting.SortStableFunc(order, func(i, j int) int {
		switch {
		case empty(i) == empty(j):
			return 0
		case empty(i):
			return -1
		}
		return 1
	})
	return order
}

// Dash stands for nothing.
func Dash(text string) string { return cmp.Or(text, "-") }

// Numbers are the columns that are set to the right.
func Numbers(columns ...int) map[int]bool {
	right := map[int]bool{}
	for _, c := range columns {
		right[c] = true
	}
	return right
}

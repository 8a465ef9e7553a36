package cmdresults

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/experiments/limiting"
	"callboard/internal/phrase"
)

// ResultRows prints results as JSON lines or CSV as they come, or as a table at the end.
type ResultRows struct {
	env   *cmdutil.Env
	json  *json.Encoder   // nil without --json
	csv   *experiment.CSV // nil without --csv
	table cmdutil.Table
}

// NewResultRows returns rows that go to stdout as JSON, CSV or a table.
func NewResultRows(env *cmdutil.Env, asJSON, asCSV bool) *ResultRows {
	r := &ResultRows{env: env, table: cmdutil.Table{Right: map[int]bool{}}}
	if asJSON {
		r.json = json.NewEncoder(env.Stdout)
		r.json.SetEscapeHTML(false)
	}
	if asCSV {
		r.csv = experiment.NewCSV(env.Stdout)
	}
	return r
}

// IsTable reports whether the format is neither JSON nor CSV.
func (r *ResultRows) IsTable() bool { return r.json == nil && r.csv == nil }

// Add prints a record, or its cells.
func (r *ResultRows) Add(record any, cells []experiment.Cell) error {
	if r.IsTable() {
		r.addToTable(cells)
		return nil
	}
	if r.env.Terminal(r.env.Stdout) {
		r.env.ClearLine()
	}
	if r.json != nil {
		return r.json.Encode(record)
	}
	return r.csv.Write(cells)
}

// Formatted is a number that has been formatted for a table.
type Formatted string

// Heading returns the cell with its name as a table shows a fixed column.
func Heading(name string, value any) experiment.Cell {
	return experiment.Cell{Name: strings.ToUpper(name), Value: value}
}

// HeadingOf returns the heading of a column in a table. The user's own names keep their case.
func HeadingOf(name string) string {
	if experiment.IsFixedColumn(name) || name == experiment.TeamParameter {
		return strings.ToUpper(name)
	}
	return name
}

func (r *ResultRows) addToTable(cells []experiment.Cell) {
	isFirst := len(r.table.Rows) == 0
	texts := make([]string, len(cells))
	for i, cell := range cells {
		_, isText := cell.Value.(string)
		_, isSetting := cell.Value.(experiment.Setting)
		if isFirst {
			r.table.Right[i] = !isText && !isSetting
			r.table.Headings = append(r.table.Headings, HeadingOf(cell.Name))
		}
		texts[i] = TableText(cell)
	}
	r.table.Add(texts...)
}

const noneSkipped = "0 %"

// TableText formats a cell for a table.
func TableText(cell experiment.Cell) string {
	v, isNumber := cell.Value.(*float64)
	switch {
	case !isNumber || v == nil:
		return cmp.Or(cell.Text(), "-")
	case !strings.HasSuffix(cell.Name, experiment.SkippedSuffix):
		return fmt.Sprintf("%.3f", *v)
	case *v == 0:
		return noneSkipped
	case *v > 0.999 && *v < 1: // it must not be rounded to 100
		return "99.9 %"
	}
	return fmt.Sprintf("%.3g %%", 100**v)
}

// End prints the table, or the header of a CSV without rows, whose columns are those of blank.
func (r *ResultRows) End(blank []experiment.Cell) error {
	switch {
	case r.csv != nil:
		return r.csv.WriteHeader(blank)
	case r.IsTable() && len(r.table.Rows) > 0:
		r.withoutIdleColumns().Print(r.env.Stdout, cmdutil.Style{On: r.env.Colours(r.env.Stdout)}, 0)
	}
	return nil
}

// withoutIdleColumns returns the table without the skipped shares of measures that skipped nothing.
func (r *ResultRows) withoutIdleColumns() *cmdutil.Table {
	t := &cmdutil.Table{Right: map[int]bool{}, Rows: make([][]string, len(r.table.Rows))}
	for column, name := range r.table.Headings {
		hasSkipped := func(row []string) bool { return row[column] != noneSkipped && row[column] != "-" }
		if strings.HasSuffix(name, experiment.SkippedSuffix) && !slices.ContainsFunc(r.table.Rows, hasSkipped) {
			continue
		}
		t.Right[len(t.Headings)] = r.table.Right[column]
		t.Headings = append(t.Headings, name)
		for i, row := range r.table.Rows {
			t.Rows[i] = append(t.Rows[i], row[column])
		}
	}
	return t
}

// LimitText completes "the limit acted".
func LimitText(r limiting.Report) string {
	text := fmt.Sprintf("%s for %.1f s", phrase.Plural(r.Count, "time"), r.Seconds)
	if latches := phrase.Plural(len(r.Latches), "time") + " as a latch"; len(r.Latches) > 0 && r.Count == 0 {
		text = latches
	} else if len(r.Latches) > 0 {
		text += ", " + latches
	}
	if r.BlindCount > 0 {
		text += fmt.Sprintf(", and %s for %.1f s while blind", phrase.Plural(r.BlindCount, "time"), r.BlindSeconds)
	}
	return text
}

package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/cmdutil"
	"callboard/cmd/callboard/internal/experiment"
)

// resultRows prints results as JSON lines or CSV as they come, or as a table at the end.
type resultRows struct {
	env   *cmdutil.Env
	json  *json.Encoder   // nil without --json
	csv   *experiment.CSV // nil without --csv
	table cmdutil.Table
}

func newResultRows(env *cmdutil.Env, asJSON, asCSV bool) *resultRows {
	r := &resultRows{env: env, table: cmdutil.Table{Right: map[int]bool{}}}
	if asJSON {
		r.json = json.NewEncoder(env.Stdout)
		r.json.SetEscapeHTML(false)
	}
	if asCSV {
		r.csv = experiment.NewCSV(env.Stdout)
	}
	return r
}

func (r *resultRows) isTable() bool { return r.json == nil && r.csv == nil }

// add prints a record, or its cells.
func (r *resultRows) add(record any, cells []experiment.Cell) error {
	if r.isTable() {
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

// formatted is a number that has been formatted for a table.
type formatted string

// heading returns the cell with its name as a table shows a fixed column.
func heading(name string, value any) experiment.Cell {
	return experiment.Cell{Name: strings.ToUpper(name), Value: value}
}

func (r *resultRows) addToTable(cells []experiment.Cell) {
	isFirst := len(r.table.Rows) == 0
	texts := make([]string, len(cells))
	for i, cell := range cells {
		_, isText := cell.Value.(string)
		_, isSetting := cell.Value.(experiment.Setting)
		if isFirst {
			r.table.Right[i] = !isText && !isSetting
			name := cell.Name
			if experiment.IsFixedColumn(name) || name == experiment.TeamParameter {
				name = strings.ToUpper(name)
			}
			r.table.Headings = append(r.table.Headings, name)
		}
		texts[i] = tableText(cell)
	}
	r.table.Add(texts...)
}

const noneSkipped = "0 %"

func tableText(cell experiment.Cell) string {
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

// end prints the table, or the header of a CSV without rows, whose columns are those of blank.
func (r *resultRows) end(blank []experiment.Cell) error {
	switch {
	case r.csv != nil:
		return r.csv.WriteHeader(blank)
	case r.isTable() && len(r.table.Rows) > 0:
		r.withoutIdleColumns().Print(r.env.Stdout, cmdutil.Style{On: r.env.Colours(r.env.Stdout)}, 0)
	}
	return nil
}

// withoutIdleColumns returns the table without the skipped shares of measures that skipped nothing.
func (r *resultRows) withoutIdleColumns() *cmdutil.Table {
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

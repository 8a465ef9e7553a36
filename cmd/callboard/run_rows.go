package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/experiment"
)

// resultRows prints results as JSON lines or CSV as they come, or as a table at the end.
type resultRows struct {
	p     *program
	json  *json.Encoder   // nil without --json
	csv   *experiment.CSV // nil without --csv
	table table
}

func (p *program) newResultRows(asJSON, asCSV bool) *resultRows {
	r := &resultRows{p: p, table: table{right: map[int]bool{}}}
	if asJSON {
		r.json = json.NewEncoder(p.stdout)
		r.json.SetEscapeHTML(false)
	}
	if asCSV {
		r.csv = experiment.NewCSV(p.stdout)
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
	if r.p.terminal(r.p.stdout) {
		r.p.clearLine()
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
	isFirst := len(r.table.rows) == 0
	texts := make([]string, len(cells))
	for i, cell := range cells {
		_, isText := cell.Value.(string)
		_, isSetting := cell.Value.(experiment.Setting)
		if isFirst {
			r.table.right[i] = !isText && !isSetting
			name := cell.Name
			if experiment.IsFixedColumn(name) || name == experiment.TeamParameter {
				name = strings.ToUpper(name)
			}
			r.table.headings = append(r.table.headings, name)
		}
		texts[i] = tableText(cell)
	}
	r.table.add(texts...)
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
	case r.isTable() && len(r.table.rows) > 0:
		r.withoutIdleColumns().print(r.p.stdout, style{r.p.colours(r.p.stdout)}, 0)
	}
	return nil
}

// withoutIdleColumns returns the table without the skipped shares of measures that skipped nothing.
func (r *resultRows) withoutIdleColumns() *table {
	t := &table{right: map[int]bool{}, rows: make([][]string, len(r.table.rows))}
	for column, name := range r.table.headings {
		hasSkipped := func(row []string) bool { return row[column] != noneSkipped && row[column] != "-" }
		if strings.HasSuffix(name, experiment.SkippedSuffix) && !slices.ContainsFunc(r.table.rows, hasSkipped) {
			continue
		}
		t.right[len(t.headings)] = r.table.right[column]
		t.headings = append(t.headings, name)
		for i, row := range r.table.rows {
			t.rows[i] = append(t.rows[i], row[column])
		}
	}
	return t
}

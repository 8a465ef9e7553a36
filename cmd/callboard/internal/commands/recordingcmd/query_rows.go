package recordingcmd

import (
	"encoding/json"
	"fmt"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/safetext"
	"callboard/subscribe/protocol"
)

// rows prints records as a table, as CSV or as JSON lines, as the flags of query ask.
type rows struct {
	q     *querier
	word  string // starts each line of a table that does not go to a terminal
	table cmdutil.Table
}

// newRows takes the names of the columns, of which those in [from, to) hold numbers. The
// columns of runValues follow them.
func (q *querier) newRows(word string, columns []string, from, to int) *rows {
	q.listExperiments()
	r := &rows{q: q, word: word, table: cmdutil.Table{Right: map[int]bool{}}}
	var cells []string
	for i, name := range columns {
		heading := name
		if !strings.Contains(name, ".") { // others are the user's names
			heading = strings.ToUpper(name)
		}
		r.table.Headings, r.table.Right[i], cells = append(r.table.Headings, heading), from <= i && i < to, append(cells, safetext.Cell(name))
	}
	for _, name := range q.valueColumns() {
		r.table.Headings = append(r.table.Headings, cmdresults.HeadingOf(name))
		cells = append(cells, safetext.Cell(name))
	}
	if q.csv {
		q.csvRow(cells...)
	}
	return r
}

// add takes a record and its cells: strings, counts, or pointers to numbers that may be nil.
func (r *rows) add(record any, values runValues, cells ...any) error {
	if r.q.json {
		return r.q.jsonRow(record)
	}
	texts := make([]string, len(cells))
	for i, cell := range cells {
		switch v, number := cell.(*float64); {
		case number && r.q.csv:
			texts[i] = numberCell(v)
		case number && v == nil:
			texts[i] = "-"
		case number:
			texts[i] = fmt.Sprintf("%.3f", *v)
		case r.q.csv:
			texts[i] = safetext.Cell(fmt.Sprint(cell))
		default:
			texts[i] = fmt.Sprint(cell)
		}
	}
	for _, cell := range r.q.valueCells(values) {
		text := cmdresults.TableText(cell)
		if r.q.csv {
			text = cell.CSVText()
		}
		texts = append(texts, text)
	}
	if r.q.csv {
		r.q.csvRow(texts...)
	} else {
		r.table.Add(texts...)
	}
	return nil
}

func (r *rows) end() {
	switch env := r.q.env; {
	case r.q.json || r.q.csv:
	case r.word == "episode":
		r.table.Print(env.Stdout, cmdutil.Style{On: env.Colours(env.Stdout)}, 0)
	case env.Terminal(env.Stdout):
		env.PrintTable(&r.table)
	default:
		r.table.Lines(env.Stdout, r.word)
	}
}

// withFile appends a cell for the file if it is wanted.
func (q *querier) withFile(wanted bool, file string, cells ...string) []string {
	if wanted {
		return append(cells, file)
	}
	return cells
}

func (q *querier) jsonRow(record any) error {
	out := json.NewEncoder(q.env.Stdout)
	out.SetEscapeHTML(false)
	return out.Encode(record)
}

// csvRow prints one row of CSV.
func (q *querier) csvRow(cells ...string) {
	var line []byte
	for _, cell := range cells {
		line = append(appendCell(line, cell), ',')
	}
	fmt.Fprintf(q.env.Stdout, "%s\n", line[:len(line)-1])
}

// numberCell formats a number for CSV; nil is empty.
func numberCell(v *float64) string {
	if v == nil {
		return ""
	}
	return string(protocol.AppendFloat(nil, *v))
}

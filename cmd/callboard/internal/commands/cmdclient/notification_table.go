package cmdclient

import (
	"encoding/json"
	"strconv"
	"strings"

	"callboard/bridge/recording/query"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/safetext"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// NotificationTable formats notifications as CSV. Its methods are safe for concurrent use.
type NotificationTable struct {
	Columns     []string // the names of the selected values
	HasReadings bool     // a column holds the whole reading as JSON
	File        string   // the value of a column "file"; "": no such column
	LastColumns []string // end the header; the caller adds their cells to each row

	DefersValues bool // rows keep the selected values as JSON, for a WideTable
}

// AppendHeader appends the header row.
func (t NotificationTable) AppendHeader(dst []byte) []byte {
	dst = append(dst, "seq,robot,interface,index,time,id,state"...)
	for _, name := range t.Columns {
		dst = AppendCell(append(dst, ','), safetext.Cell(name))
	}
	if t.HasReadings {
		dst = append(dst, ",reading"...)
	}
	if t.File != "" {
		dst = append(dst, ",file"...)
	}
	for _, name := range t.LastColumns {
		dst = AppendCell(append(dst, ','), safetext.Cell(name))
	}
	return append(dst, '\n')
}

// AppendRows appends a row for each condition that a reading matched. The first cell, seq, is
// empty, so that the caller can put a number before each row.
func (t NotificationTable) AppendRows(dst []byte, n *protocol.Notify) []byte {
	for i := range n.Subscriptions {
		s := &n.Subscriptions[i]
		dst = AppendCell(append(dst, ','), safetext.Cell(n.Robot))
		dst = AppendCell(append(dst, ','), safetext.Cell(n.Interface))
		dst = strconv.AppendInt(append(dst, ','), int64(n.Index), 10)
		dst = protocol.AppendFloat(append(dst, ','), n.Time)
		dst = AppendCell(append(dst, ','), safetext.Cell(s.ID))
		dst = append(dst, ',')
		if s.State != nil {
			dst = strconv.AppendBool(dst, *s.State)
		}
		if t.DefersValues {
			dst = append(dst, valuesMark...)
			dst = append(dst, s.Values...)
			dst = append(dst, valuesMark...)
		} else if len(t.Columns) > 0 {
			values := map[string][]byte{}
			for name, value := range Members(s.Values) {
				values[name] = value
			}
			for _, name := range t.Columns {
				dst = appendValue(append(dst, ','), values[name])
			}
		}
		if t.HasReadings {
			dst = AppendCell(append(dst, ','), safetext.Line(string(n.Reading)))
		}
		if t.File != "" {
			dst = AppendCell(append(dst, ','), safetext.Cell(t.File))
		}
		dst = append(dst, '\n')
	}
	return dst
}

// appendValue appends a JSON value as a cell: null is empty.
func appendValue(dst, value []byte) []byte {
	switch {
	case len(value) == 0, string(value) == "null":
		return dst
	case value[0] == '"':
		var text string
		if json.Unmarshal(value, &text) == nil {
			return AppendCell(dst, safetext.Cell(text))
		}
	}
	return AppendCell(dst, safetext.Line(string(value)))
}

// AppendCell appends a CSV cell, in quotes if it needs them. It must not contain a line end.
func AppendCell(dst []byte, text string) []byte {
	if !strings.ContainsAny(text, `,"`) && text == strings.TrimSpace(text) {
		return append(dst, text...)
	}
	text = strings.ReplaceAll(text, `"`, `""`)
	return append(append(append(dst, '"'), text...), '"')
}

// SelectedNames returns the names of the --select flags, in order.
func SelectedNames(c *cli.Context) (names []string) {
	for _, text := range cmdutil.TextsOf(c, "select") {
		name, _ := Selection(text)
		names = append(names, name)
	}
	return names
}

// DefaultColumns returns a table's columns without --select: all single values of the interfaces
// and topics that the conditions name, except those that every row has.
func DefaultColumns(q *query.Query) (columns []string) {
	for _, kind := range q.Kinds() {
		for _, name := range condition.Scalars(kind) {
			if _, field, _ := strings.Cut(name, "."); field != "time" && field != "index" {
				columns = append(columns, name)
			}
		}
	}
	return append(columns, q.TopicFields()...)
}

// SelectColumns returns the select option for columns whose names are their expressions, or nil
// if there are none.
func SelectColumns(columns []string) map[string]string {
	if len(columns) == 0 {
		return nil
	}
	selected := map[string]string{}
	for _, name := range columns {
		selected[name] = name
	}
	return selected
}

package cmdclient

import (
	"bytes"
	"encoding/csv"
	"slices"

	"callboard/cmd/callboard/internal/commands/cmdutil"
)

// CheckColumns refuses a selected value that has the name of another column.
func (t NotificationTable) CheckColumns() error {
	selected := t.Columns
	t.Columns = nil
	others, err := csv.NewReader(bytes.NewReader(t.AppendHeader(nil))).Read()
	if err != nil {
		return err
	}
	for _, name := range selected {
		if slices.Contains(others, name) {
			return cmdutil.Usagef("--select %s: the CSV already has a column %[1]s; leave it out, or give it another name with NAME=EXPR", name)
		}
	}
	return nil
}

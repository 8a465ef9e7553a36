package clientcmd

import (
	"io"

	"callboard/cmd/callboard/internal/commands/cmdclient"
)

// maxWaitingRows bounds the rows that wait for the first list.
const maxWaitingRows = 100

// wideWatch prints the rows of watch --csv --wide. The first row that has a list decides the
// columns. Earlier rows, such as those of a robot without a laser, wait for it.
type wideWatch struct {
	out          io.Writer
	warn         func(name string) // is called once for each list that outgrows its columns
	format       cmdclient.NotificationTable
	table        *cmdclient.WideTable
	maxWaiting   int
	waiting      [][]byte
	isSubscribed bool
	hasHeader    bool
	warned       map[string]bool
}

func (w *wideWatch) print(row []byte) error {
	w.waiting = append(w.waiting, row)
	if !w.hasHeader {
		w.table.Measure(row)
		if !w.table.HasList() && len(w.waiting) <= w.maxWaiting {
			return nil
		}
	}
	return w.flush()
}

// flush prints the header, if that is still due, and the waiting rows.
func (w *wideWatch) flush() error {
	var text []byte
	if !w.hasHeader {
		w.hasHeader = true
		w.format.Columns = w.table.Columns()
		text = w.format.AppendHeader(nil)
	}
	for _, row := range w.waiting {
		var overflowed []string
		text, overflowed = w.table.AppendRow(text, row)
		for _, name := range overflowed {
			if !w.warned[name] {
				w.warned[name] = true
				w.warn(name)
			}
		}
	}
	w.waiting = nil
	_, err := w.out.Write(text)
	return err
}

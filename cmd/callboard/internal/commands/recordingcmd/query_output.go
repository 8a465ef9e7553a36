package recordingcmd

import (
	"bufio"
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/safetext"
	"callboard/subscribe/protocol"
)

// querySource is the source that a query's notifications name.
const querySource = "query"

// How notifications are printed.
const (
	printNothing = iota
	printLines
	printJSON
	printCSV
)

// queryOutput prints notifications.
type queryOutput struct {
	env         *cmdutil.Env
	kind        int
	several     bool     // there are several conditions
	columns     []string // of a table: what is selected
	readings    bool     // of a table: the readings follow those
	lastColumns []string // of a table: see originColumns

	file    string // of the first run; "" if there is only one
	written uint64 // notifications of earlier searches

	out     *bufio.Writer
	head    []byte // of a notify object
	printer *cmdclient.NotificationPrinter
	live    bool // to a terminal: each line at once

	isWide   bool      // --wide
	wideRows *wideRows // nil without --wide
}

// begin prints what stands before everything.
func (o *queryOutput) begin() error {
	if o.kind == printNothing {
		return nil
	}
	if o.kind == printCSV {
		if err := o.table(o.file).CheckColumns(); err != nil {
			return err
		}
	}
	o.live = o.env.Terminal(o.env.Stdout)
	out := o.env.Stdout
	if o.kind == printLines || !o.live {
		out = safetext.Raw(out) // lines and cells are already escaped, and piped JSON is for programs
	}
	o.out = bufio.NewWriterSize(out, 64<<10)
	o.head = protocol.AppendText([]byte(`{"op":"notify","source":`), querySource)
	o.head = append(o.head, `,"seq":`...)
	o.printer = cmdclient.NewNotificationPrinter(o.env, false)
	o.printer.IDs = o.several
	if o.isWide {
		var err error
		o.wideRows, err = newWideRows(o.columns)
		return err
	}
	if o.kind == printCSV {
		_, err := o.out.Write(o.table(o.file).AppendHeader(nil))
		return err
	}
	return nil
}

// lines reports whether lines go to stdout as they are found.
func (o *queryOutput) lines() bool { return o.kind != printNothing }

// connect lets a search print the notifications of a run. It takes the run's file, or "" if there is only one.
func (o *queryOutput) connect(c *search.Config, file string) {
	c.Format = func(dst []byte, n *protocol.Notify) []byte { return o.format(dst, n, file) }
	c.Write = func(seq uint64, text []byte) error { return o.write(seq, text, file) }
}

// format words a notification; the number is put before it. It is called from
// several goroutines.
func (o *queryOutput) format(dst []byte, n *protocol.Notify, file string) []byte {
	switch {
	case o.kind == printJSON, o.kind == printLines && o.printer.On:
		return append(protocol.AppendNotifyTail(dst, n), '\n')
	case o.kind == printCSV:
		return o.table(file).AppendRows(dst, n)
	case o.kind == printLines:
		dst = append(dst, o.printer.Line(&callboard.Notification{Notify: *n})...)
		return append(dst, '\n')
	}
	return dst
}

// write prints a notification that was worded.
func (o *queryOutput) write(seq uint64, text []byte, file string) error {
	if o.kind == printNothing {
		return nil
	}
	if seq += o.written; o.kind == printLines && file != "" {
		o.out.WriteString(safetext.Line(file) + ": ")
	}
	switch {
	case o.kind == printJSON:
		o.out.Write(o.head)
		o.out.Write(strconv.AppendUint(nil, seq, 10))
		if file != "" {
			o.out.Write(protocol.AppendText([]byte(`,"file":`), file))
		}
		o.out.Write(text)
	case o.isWide:
		for row := range bytes.Lines(text) {
			if err := o.wideRows.add(append(strconv.AppendUint(nil, seq, 10), row...)); err != nil {
				return err
			}
		}
	case o.kind == printCSV:
		number := strconv.AppendUint(nil, seq, 10)
		for line := range strings.Lines(string(text)) {
			o.out.Write(number)
			o.out.WriteString(line)
		}
	case o.printer.On: // columns grow with what comes
		var n callboard.Notification
		if err := protocol.Unmarshal(append(strconv.AppendUint(append([]byte(nil), o.head...), seq, 10), text...), &n.Notify); err != nil {
			return err
		}
		fmt.Fprintln(o.out, o.printer.Line(&n))
	default:
		o.out.Write(text)
	}
	if o.live {
		return o.out.Flush()
	}
	_, err := o.out.Write(nil) // tells of an earlier error
	return err
}

func (o *queryOutput) end() error {
	if o.out == nil {
		return nil
	}
	if err := o.out.Flush(); err != nil {
		return fmt.Errorf("writing to stdout: %w", err)
	}
	return nil
}

func (o *queryOutput) table(file string) cmdclient.NotificationTable {
	return cmdclient.NotificationTable{Columns: o.columns, HasReadings: o.readings, File: file, LastColumns: o.lastColumns, DefersValues: o.isWide}
}

func appendCell(dst []byte, text string) []byte { return cmdclient.AppendCell(dst, text) }

// selectAll selects what a table has when nothing is chosen: all single values
// of what the conditions name. Of a condition that names nothing, the reading.
func (q *querier) selectAll(c *query.Config, out *queryOutput) error {
	out.columns = cmdclient.DefaultColumns(q.query)
	if len(out.columns) == 0 {
		c.Bare, out.readings = false, true
	}
	selected := cmdclient.SelectColumns(out.columns)
	c.Subscriptions = slices.Clone(q.asked)
	for i := range c.Subscriptions {
		if len(selected) > 0 {
			c.Subscriptions[i].Select = selected
		}
	}
	var err error
	if q.query, err = query.New(*c); err != nil {
		return q.wrong(err)
	}
	return nil
}

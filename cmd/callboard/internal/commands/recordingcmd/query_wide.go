package recordingcmd

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/internal/tempdir"
)

// wideRows keeps the rows of --wide in a temporary file, because the header depends on the
// longest list of the whole query.
type wideRows struct {
	table  *cmdclient.WideTable
	file   *os.File
	writer *bufio.Writer
	remove func() error
}

func newWideRows(names []string) (*wideRows, error) {
	dir, remove, err := tempdir.Make("", "wide")
	if err != nil {
		return nil, wideFileError(err)
	}
	file, err := os.Create(filepath.Join(dir, "rows"))
	if err != nil {
		return nil, wideFileError(errors.Join(err, remove()))
	}
	return &wideRows{table: cmdclient.NewWideTable(names), file: file, writer: bufio.NewWriterSize(file, 64<<10), remove: remove}, nil
}

func wideFileError(err error) error {
	return fmt.Errorf("keeping the rows of --wide: %w; set TMPDIR to a folder with room for them", err)
}

func (w *wideRows) add(row []byte) error {
	w.table.Measure(row)
	if _, err := w.writer.Write(row); err != nil {
		return wideFileError(err)
	}
	return nil
}

// print writes the header and all rows.
func (w *wideRows) print(ctx context.Context, out io.Writer, format cmdclient.NotificationTable) error {
	if err := w.writer.Flush(); err != nil {
		return wideFileError(err)
	}
	if _, err := w.file.Seek(0, io.SeekStart); err != nil {
		return wideFileError(err)
	}
	format.Columns = w.table.Columns()
	rows := bufio.NewReaderSize(w.file, 64<<10)
	line := format.AppendHeader(nil)
	for ctx.Err() == nil {
		if _, err := out.Write(line); err != nil {
			return fmt.Errorf("writing to stdout: %w", err)
		}
		row, err := rows.ReadBytes('\n')
		if err == io.EOF {
			return nil
		} else if err != nil {
			return wideFileError(err)
		}
		line, _ = w.table.AppendRow(line[:0], row) // each row was measured, so none overflows
	}
	return ctx.Err()
}

func (w *wideRows) close() error { return errors.Join(w.file.Close(), w.remove()) }

// printWide prints the table of --wide, after the last run. Without that flag, it does nothing.
func (o *queryOutput) printWide(ctx context.Context) error {
	if o == nil || o.wideRows == nil {
		return nil
	}
	return cmp.Or(o.wideRows.print(ctx, o.out, o.table(o.file)), o.end(), o.wideRows.close())
}

package cmdutil

import (
	"errors"
	"os"
	"syscall"
)

// ErrUnread is that nobody reads stdout any more, as in watch … | head -1. It
// ends a command without an error.
var ErrUnread = errors.New("stdout was closed")

// Output is stdout. A write to a pipe without a reader returns ErrUnread.
type Output struct{ File *os.File }

func (o Output) Write(b []byte) (int, error) {
	n, err := o.File.Write(b)
	if errors.Is(err, syscall.EPIPE) {
		err = ErrUnread
	}
	return n, err
}

// Fd is the file's: whether it is a terminal is asked of it.
func (o Output) Fd() uintptr { return o.File.Fd() }

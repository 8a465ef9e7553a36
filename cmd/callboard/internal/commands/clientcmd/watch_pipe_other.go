//go:build !linux

package clientcmd

import (
	"context"
	"io"
	"os"
)

// pipeReader counts a written line as read. Only Linux shows a writer the unread bytes of a pipe.
type pipeReader struct {
	hasChecked bool
}

func (r *pipeReader) awaitEmpty(_ context.Context, _ io.Writer, note func(string, ...any)) error {
	if r.hasChecked {
		return nil
	}
	r.hasChecked = true
	if info, err := os.Stdout.Stat(); err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeSocket) != 0 {
		note("warning: on this system, --resume does not repeat lines that the reader of stdout leaves unread")
	}
	return nil
}

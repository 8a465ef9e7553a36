package clientcmd

import (
	"context"
	"io"
	"time"

	"callboard/cmd/callboard/internal/commands/cmdutil"

	"golang.org/x/sys/unix"
)

const (
	// firstReadTime is the wait for a reader to start, after which watch says why it stalls.
	firstReadTime = 2 * time.Second
	// lastReadTime limits the wait for a reader while watch stops.
	lastReadTime = 250 * time.Millisecond
)

// pipeReader follows the program that reads a pipe. A successful write proves nothing,
// because the pipe's buffer is discarded when that program exits.
type pipeReader struct {
	hasRead   bool
	hasWarned bool
}

// awaitEmpty waits until a pipe is empty. It returns cmdutil.ErrUnread if the reader closes it
// instead, the error of ctx if that ends first, and nil if out is not a pipe.
func (r *pipeReader) awaitEmpty(ctx context.Context, out io.Writer, note func(string, ...any)) error {
	fd, fileType := descriptorOf(out)
	if fileType == unix.S_IFSOCK && !r.hasWarned {
		r.hasWarned = true
		note("warning: stdout is a socket, so --resume does not repeat lines that its reader leaves unread")
	}
	if fileType != unix.S_IFIFO {
		return nil
	}
	writtenAt := time.Now()
	runningAt := writtenAt
	noted := false
	closed := false
	for pause := 10 * time.Microsecond; ; pause = min(2*pause, 10*time.Millisecond) {
		unread, err := unix.IoctlGetUint32(fd, unix.TIOCINQ)
		if err != nil || unread == 0 {
			r.hasRead = true
			return nil
		}
		if closed {
			return cmdutil.ErrUnread
		}
		if ctx.Err() == nil {
			runningAt = time.Now()
		} else if time.Since(runningAt) > lastReadTime {
			return ctx.Err()
		}
		if !r.hasRead && !noted && time.Since(writtenAt) > firstReadTime {
			noted = true
			note("waiting for the reader of stdout; with --resume, it must read while watch runs")
		}
		ready, err := unix.Ppoll([]unix.PollFd{{Fd: int32(fd)}}, new(unix.NsecToTimespec(int64(pause))), nil)
		closed = err == nil && ready > 0
	}
}

// descriptorOf returns the file type 0 if out is not a file.
func descriptorOf(out io.Writer) (fd int, fileType uint32) {
	file, ok := out.(interface{ Fd() uintptr })
	if !ok {
		return 0, 0
	}
	fd = int(file.Fd())
	var info unix.Stat_t
	if unix.Fstat(fd, &info) != nil {
		return 0, 0
	}
	return fd, info.Mode & unix.S_IFMT
}

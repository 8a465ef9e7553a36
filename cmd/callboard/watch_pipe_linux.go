package main

import (
	"context"
	"io"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// firstReadTime limits the wait for a reader to start: a parent may read only after watch has exited.
	firstReadTime = 2 * time.Second
	// lastReadTime limits the wait for a reader while watch stops.
	lastReadTime = 250 * time.Millisecond
)

// pipeReader follows the program that reads a pipe. A successful write proves nothing,
// because the pipe's buffer is discarded when that program exits.
type pipeReader struct {
	firstWriteAt time.Time
	hasRead      bool
}

// closesUnread waits until a pipe is empty, and reports whether its reader closed it instead.
// It reports false if out is not a pipe.
func (r *pipeReader) closesUnread(ctx context.Context, out io.Writer) bool {
	fd, isPipe := pipeDescriptor(out)
	if !isPipe {
		return false
	}
	runningAt := time.Now()
	if r.firstWriteAt.IsZero() {
		r.firstWriteAt = runningAt
	}
	closed := false
	for pause := 10 * time.Microsecond; ; pause = min(2*pause, 10*time.Millisecond) {
		unread, err := unix.IoctlGetUint32(fd, unix.TIOCINQ)
		if err != nil || unread == 0 {
			r.hasRead = true
			return false
		}
		if closed {
			return true
		}
		if ctx.Err() == nil {
			runningAt = time.Now()
		} else if time.Since(runningAt) > lastReadTime {
			return false
		}
		if !r.hasRead && time.Since(r.firstWriteAt) > firstReadTime {
			return false
		}
		ready, err := unix.Ppoll([]unix.PollFd{{Fd: int32(fd)}}, new(unix.NsecToTimespec(int64(pause))), nil)
		closed = err == nil && ready > 0
	}
}

func pipeDescriptor(out io.Writer) (fd int, isPipe bool) {
	file, ok := out.(interface{ Fd() uintptr })
	if !ok {
		return 0, false
	}
	fd = int(file.Fd())
	var info unix.Stat_t
	return fd, unix.Fstat(fd, &info) == nil && info.Mode&unix.S_IFMT == unix.S_IFIFO
}

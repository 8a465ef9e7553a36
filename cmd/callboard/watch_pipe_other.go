//go:build !linux

package main

import (
	"context"
	"io"
)

// pipeReader counts a written line as read. Only Linux shows a writer the unread bytes of a pipe.
type pipeReader struct{}

func (*pipeReader) closesUnread(context.Context, io.Writer) bool { return false }

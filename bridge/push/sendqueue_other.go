//go:build !linux

package push

import "syscall"

// sendQueue returns how many written bytes the other side has not acknowledged,
// and how many of those have not been sent, where the system tells.
func sendQueue(syscall.RawConn) (n, unsent int64, ok bool) { return 0, 0, false }

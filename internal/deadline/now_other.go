//go:build !unix

package deadline

import "syscall"

// WriteNow leaves all to an ordinary write.
func WriteNow(syscall.RawConn, []byte) (written int) { return 0 }

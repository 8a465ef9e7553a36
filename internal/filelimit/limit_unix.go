//go:build unix

package filelimit

import (
	"fmt"
	"syscall"
)

func processLimit() string {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return "unknown"
	}
	return fmt.Sprint(limit.Cur)
}

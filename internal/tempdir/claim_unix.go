//go:build unix

package tempdir

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"callboard/internal/filelock"
)

// shareWithChildren makes child processes inherit the lock. They may outlive a killed parent and
// still use its folder, as the brokers of demo --standby do.
func shareWithChildren(lockFile *os.File) error {
	_, err := unix.FcntlInt(lockFile.Fd(), unix.F_SETFD, 0) // clears FD_CLOEXEC
	return err
}

// claim reports whether a folder is abandoned, and returns the path to remove.
func claim(dir string) (string, bool) {
	file := openLockFile(dir)
	if file == nil {
		return "", false
	}
	defer file.Close()
	return dir, filelock.TryLock(file) == nil
}

func haveSameOwner(a, b string) bool {
	var first, second syscall.Stat_t
	if syscall.Lstat(a, &first) != nil || syscall.Lstat(b, &second) != nil {
		return false
	}
	return first.Uid == second.Uid
}

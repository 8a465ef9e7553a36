//go:build unix

package sessionfile

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// lock takes a lock that ends with the process.
func lock(path string) (unlock func(), err error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|unix.O_NOFOLLOW, 0o600)
	if err != nil {
		return nil, err
	}
	err = unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) || !hasPath(file, path) {
		err = errInUse
	}
	if err != nil {
		file.Close()
		return nil, err
	}
	return func() {
		_ = os.Remove(path) // a file that remains locks nothing
		file.Close()
	}, nil
}

// hasPath reports false if the lock's previous holder has removed the file since it was opened.
func hasPath(file *os.File, path string) bool {
	opened, err := file.Stat()
	if err != nil {
		return false
	}
	named, err := os.Stat(path)
	return err == nil && os.SameFile(opened, named)
}

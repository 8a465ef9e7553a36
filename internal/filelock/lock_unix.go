//go:build unix

package filelock

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// Acquire creates a file if necessary and locks it, without waiting.
func Acquire(path string) (*Lock, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|unix.O_NOFOLLOW, 0o600)
	if err != nil {
		return nil, err
	}
	if err := TryLock(file); err != nil {
		file.Close()
		return nil, err
	}
	return &Lock{File: file}, nil
}

// TryLock locks an open file until it is closed, without waiting.
func TryLock(file *os.File) error {
	err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) || !hasPath(file, file.Name()) {
		return ErrLocked
	}
	return err
}

// Release ends the lock and removes its file.
func (l *Lock) Release() {
	_ = os.Remove(l.File.Name()) // a file that remains locks nothing
	l.File.Close()
}

// Unlock ends the lock and keeps its file. Closing the file is not enough while a forked child
// has a copy of its descriptor.
func (l *Lock) Unlock() error {
	return errors.Join(unix.Flock(int(l.File.Fd()), unix.LOCK_UN), l.File.Close())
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

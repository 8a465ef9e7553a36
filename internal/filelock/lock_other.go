//go:build !unix

package filelock

import (
	"errors"
	"io/fs"
	"os"
)

// Acquire creates and locks a file, without waiting. Windows does not remove an open file.
func Acquire(path string) (*Lock, error) {
	_ = os.Remove(path) // OpenFile fails if it remains
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil, ErrLocked
	}
	if err != nil {
		return nil, err
	}
	return &Lock{File: file}, nil
}

// Release ends the lock and removes its file.
func (l *Lock) Release() {
	l.File.Close()
	_ = os.Remove(l.File.Name()) // a file that remains locks nothing
}

// Unlock ends the lock and keeps its file.
func (l *Lock) Unlock() error { return l.File.Close() }

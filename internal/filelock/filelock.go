// Package filelock provides locks on files that end with their process, however it ends.
package filelock

import (
	"errors"
	"os"
)

// ErrLocked means that the lock has another holder.
var ErrLocked = errors.New("the file is locked")

// Lock is a lock that this process holds.
type Lock struct {
	// File is the open lock file. Release and Unlock close it.
	File *os.File
}

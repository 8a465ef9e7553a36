//go:build unix

package store

import (
	"testing"

	"golang.org/x/sys/unix"
)

// A child process has a copy of each descriptor between its fork and its exec.
func TestCopyOfDescriptorKeepsNoLock(t *testing.T) {
	dir := t.TempDir()
	first := open(t, dir)
	inherited, err := unix.Dup(int(first.lock.File.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(inherited)
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	if err := open(t, dir).Close(); err != nil {
		t.Fatal(err)
	}
}

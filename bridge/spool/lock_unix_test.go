//go:build unix

package spool

import (
	"testing"

	"golang.org/x/sys/unix"
)

// A child process has a copy of each descriptor between its fork and its exec.
func TestCopyOfDescriptorKeepsNoLock(t *testing.T) {
	path := t.TempDir() + "/lock"
	first, err := lockDir(path, "a")
	if err != nil {
		t.Fatal(err)
	}
	inherited, err := unix.Dup(int(first.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(inherited)
	if err := unlockDir(first); err != nil {
		t.Fatal(err)
	}
	first.Close()
	second, err := lockDir(path, "a")
	if err != nil {
		t.Fatal(err)
	}
	second.Close()
}

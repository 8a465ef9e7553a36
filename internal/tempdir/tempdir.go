// Package tempdir makes temporary folders, and removes those that killed processes have left.
//
// A process locks a file in its folder, and only then writes the folder's name into that file.
// A folder is abandoned if its lock file has that content and is unlocked. That excludes a folder
// that is still being made, a renamed copy, and a folder of a release that had no lock file.
package tempdir

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"

	"callboard/internal/filelock"
)

const (
	prefix   = "callboard-"
	lockName = "temporary.lock"
)

// Make creates the folder callboard-KIND-RANDOM in parent, or in os.TempDir if parent is empty.
// It also removes this user's abandoned folders there, of any kind. The caller must call remove
// once, when it no longer needs the folder.
func Make(parent, kind string) (dir string, remove func() error, err error) {
	dir, err = os.MkdirTemp(parent, prefix+kind+"-")
	if err != nil {
		return "", nil, err
	}
	remove = lock(dir)
	removeAbandonedBeside(dir)
	return dir, remove, nil
}

// lock marks a new folder as in use, and returns the function that removes it. A folder that cannot
// be marked, as on a file system without locks, is still usable: it never counts as abandoned.
func lock(dir string) (remove func() error) {
	held, err := filelock.Acquire(filepath.Join(dir, lockName))
	if err != nil {
		return func() error { return os.RemoveAll(dir) }
	}
	if shareWithChildren(held.File) == nil {
		_, _ = held.File.WriteString(filepath.Base(dir))
	}
	return func() error {
		if err := removeContent(dir); err != nil {
			return errors.Join(err, held.File.Close()) // a later Make tries again
		}
		held.Release()
		return os.RemoveAll(dir)
	}
}

// removeAbandonedBeside reports no errors, because the caller's work does not depend on it.
func removeAbandonedBeside(own string) {
	parent := filepath.Dir(own)
	entries, _ := os.ReadDir(parent)
	for _, entry := range entries {
		if !entry.IsDir() || !strings.HasPrefix(entry.Name(), prefix) { // a symbolic link is no folder
			continue
		}
		dir := filepath.Join(parent, entry.Name())
		if dir == own || !haveSameOwner(dir, own) {
			continue
		}
		claimed, ok := claim(dir)
		if ok && removeContent(claimed) == nil {
			_ = os.RemoveAll(claimed)
		}
	}
}

// openLockFile returns a folder's lock file, or nil unless that is a regular file that names the folder.
func openLockFile(dir string) *os.File {
	path := filepath.Join(dir, lockName)
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil
	}
	name := filepath.Base(dir)
	content, err := io.ReadAll(io.LimitReader(file, int64(len(name))+1))
	if err != nil || string(content) != name {
		file.Close()
		return nil
	}
	return file
}

// removeContent removes everything but the lock file, so that a later Make finishes an interrupted removal.
func removeContent(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		if entry.Name() != lockName {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, entry.Name())))
		}
	}
	return err
}

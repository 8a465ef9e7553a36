package safefile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
)

// Replace atomically and durably replaces a file with one that only its owner can read.
// It writes a hidden draft beside the file, so calls for one path must not overlap.
func Replace(path string, content []byte) error {
	dir, base := filepath.Split(path)
	name := dir + "." + base + ".new"
	_ = os.Remove(name) // left by a killed process; OpenFile fails if it remains
	draft, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if _, err = draft.Write(content); err == nil {
		err = Commit(draft, path)
	} else {
		draft.Close()
	}
	if err != nil {
		_ = os.Remove(name) // the next call tries again
	}
	return err
}

// Commit syncs and closes a draft, and renames it to path. After a crash or a power failure,
// path has either its old content or all of the new. The draft is closed after an error, too.
func Commit(draft *os.File, path string) error {
	if err := errors.Join(draft.Sync(), draft.Close()); err != nil {
		return err
	}
	if err := os.Rename(draft.Name(), path); err != nil {
		return err
	}
	dir, _ := filepath.Split(path) // Dir would resolve .. without regard to symbolic links
	return SyncDir(dir + ".")
}

// SyncDir makes the names in a directory durable. It does nothing where that is impossible: on
// Windows, on some network file systems, and in a directory that may be written but not read.
func SyncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	dir, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}
	defer dir.Close()
	err = dir.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

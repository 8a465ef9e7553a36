//go:build !unix

package sessionfile

import (
	"errors"
	"io/fs"
	"os"
)

// lock takes a lock that ends with the process: Windows does not remove an open file.
func lock(path string) (unlock func(), err error) {
	_ = os.Remove(path) // OpenFile fails if it remains
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil, errInUse
	}
	if err != nil {
		return nil, err
	}
	return func() {
		file.Close()
		_ = os.Remove(path) // a file that remains locks nothing
	}, nil
}

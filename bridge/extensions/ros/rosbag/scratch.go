package rosbag

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"callboard/internal/safefile"
)

// scratch is a temporary folder, created on first use.
type scratch struct {
	parent  string // "": os.TempDir
	dir     string
	files   int
	removed bool
	writers []func() error // recreate the files, in order
}

// path returns the name for a new file.
func (s *scratch) path() (path string, err error) {
	if s.dir == "" {
		s.dir, err = os.MkdirTemp(s.parent, "callboard-bag-")
	}
	s.files++
	return filepath.Join(s.dir, strconv.Itoa(s.files)), err
}

func (s *scratch) remove() error {
	if s.dir == "" || s.removed {
		return nil
	}
	s.removed = true
	return os.RemoveAll(s.dir)
}

// restore undoes remove.
func (s *scratch) restore() error {
	if !s.removed {
		return nil
	}
	if err := os.Mkdir(s.dir, 0o700); err != nil {
		return err
	}
	s.removed = false
	for _, write := range s.writers {
		if err := write(); err != nil {
			return errors.Join(err, s.remove())
		}
	}
	return nil
}

// copy copies at most limit bytes of a file into the folder.
func (s *scratch) copy(to, from string, limit int64) error {
	write := func() error { return copyFile(to, from, limit) }
	s.writers = append(s.writers, write)
	return write()
}

// save writes at most limit bytes to a new file.
func save(path string, in io.Reader, limit int64) (int64, error) {
	f, err := os.Create(path)
	if err != nil {
		return 0, err
	}
	n, err := io.Copy(f, io.LimitReader(in, limit))
	return n, errors.Join(err, f.Close())
}

func copyFile(to, from string, limit int64) error {
	f, err := safefile.Open(from)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = save(to, f, limit)
	return err
}

package rosbag

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"callboard/player/regular"
	"callboard/player/tempdir"
)

// scratch is a temporary folder, created on first use.
type scratch struct {
	dir       string
	files     int
	removeDir func() error   // nil while the folder does not exist
	writers   []func() error // recreate the files, in order
}

// path returns the name for a new file.
func (s *scratch) path() (path string, err error) {
	if s.dir == "" {
		s.dir, s.removeDir, err = tempdir.Make("", "bag")
	}
	s.files++
	return filepath.Join(s.dir, strconv.Itoa(s.files)), err
}

func (s *scratch) remove() error {
	if s.removeDir == nil {
		return nil
	}
	err := s.removeDir()
	s.removeDir = nil
	return err
}

// restore undoes remove.
func (s *scratch) restore() (err error) {
	if s.dir == "" || s.removeDir != nil {
		return nil
	}
	s.removeDir, err = tempdir.Remake(s.dir)
	if err != nil {
		return err
	}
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
	f, err := regular.Open(from)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = save(to, f, limit)
	return err
}

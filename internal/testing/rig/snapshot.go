package rig

import (
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// snapshot is the content of a directory. The directory itself is the first entry.
type snapshot []savedFile

type savedFile struct {
	path    string
	info    fs.FileInfo
	content []byte
}

// takeSnapshot reads a directory that nothing writes to meanwhile. "" gives an empty snapshot.
func takeSnapshot(dir string) (snapshot, error) {
	if dir == "" {
		return nil, nil
	}
	var files snapshot
	err := filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		file := savedFile{path: path, info: info}
		if !info.IsDir() {
			file.content, err = os.ReadFile(path)
		}
		files = append(files, file)
		return err
	})
	return files, err
}

func (s snapshot) restore() error {
	if len(s) == 0 {
		return nil
	}
	if err := os.RemoveAll(s[0].path); err != nil {
		return err
	}
	for _, file := range s {
		if err := file.restore(); err != nil {
			return err
		}
	}
	return nil
}

func (f savedFile) restore() error {
	if f.info.IsDir() {
		return os.Mkdir(f.path, f.info.Mode().Perm())
	}
	if err := os.WriteFile(f.path, f.content, f.info.Mode().Perm()); err != nil {
		return err
	}
	return os.Chtimes(f.path, time.Time{}, f.info.ModTime())
}

// redate gives a simulated time to the files that the kernel has dated in real time.
// A broker reads the start of its outage from them.
func redate(dir string, at time.Time) error {
	err := filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || info.ModTime().Year() == simulatedYear {
			return err
		}
		return os.Chtimes(path, time.Time{}, at)
	})
	if os.IsNotExist(err) {
		return nil
	}
	return err
}

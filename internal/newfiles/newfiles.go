// Package newfiles writes a set of files without overwriting any.
package newfiles

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"callboard/internal/safefile"
)

// File is a file to write.
type File struct {
	Name string // relative to the folder, with slashes
	Data []byte
}

// Create writes the files to dir, and creates missing folders. It fails if one of the files
// exists. After a failure it removes all that it has created.
func Create(dir string, files []File) (err error) {
	var created []string
	defer func() {
		if err != nil {
			for _, path := range slices.Backward(created) {
				err = errors.Join(err, os.Remove(path))
			}
		}
	}()
	for _, f := range files {
		path := filepath.Join(dir, f.Name)
		for _, folder := range missingFolders(filepath.Dir(path)) {
			if err := os.Mkdir(folder, 0o777); err != nil {
				return err
			}
			created = append(created, folder)
		}
		out, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
		if errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("%s: file already exists; choose another folder", path)
		}
		if err != nil {
			return err
		}
		created = append(created, path)
		_, err = out.Write(f.Data)
		if err := errors.Join(err, out.Close()); err != nil {
			return err
		}
	}
	return nil
}

// Export is like Create, but keeps a file that already has the right content. If an existing
// file differs, it writes nothing.
func Export(dir string, files []File) error {
	var missing []File
	var conflicts []string
	for _, f := range files {
		path := filepath.Join(dir, f.Name)
		if _, err := os.Lstat(path); err != nil {
			missing = append(missing, f)
			continue
		}
		data, err := safefile.Read(path, int64(len(f.Data)))
		if err != nil || !bytes.Equal(data, f.Data) {
			conflicts = append(conflicts, path)
		}
	}
	if conflicts != nil {
		return fmt.Errorf("exporting would overwrite %s; choose another directory", strings.Join(conflicts, ", "))
	}
	return Create(dir, missing)
}

// Collect returns all files of a file system.
func Collect(source fs.FS) ([]File, error) {
	var files []File
	err := fs.WalkDir(source, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(source, name)
		files = append(files, File{Name: name, Data: data})
		return err
	})
	return files, err
}

// missingFolders returns dir and those of its parents that do not exist, the outermost first.
func missingFolders(dir string) []string {
	if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
		return nil
	}
	return append(missingFolders(filepath.Dir(dir)), dir)
}

package worldfile

import (
	"errors"
	"path"
	"slices"
	"strings"

	"callboard/internal/problem"
)

// locate finds an include or a bitmap that the world file top names. It calls read
// with each candidate path and returns the first that succeeds. A file that differs
// only in letter case or backslashes is the last resort, and adds a warning.
func locate(top, name string, at problem.Place, problems *problem.List, read func(file string) error) (string, error) {
	var failures []error
	var respelled []string
	for _, file := range candidates(top, name) {
		err := read(file)
		if err == nil {
			return file, nil
		}
		failures = append(failures, err)
		if misnamed, ok := errors.AsType[*problem.MisnamedError](err); ok {
			respelled = append(respelled, misnamed.Actual)
		}
	}
	if strings.Contains(name, `\`) {
		respelled = append(respelled, candidates(top, strings.ReplaceAll(name, `\`, "/"))...)
	}
	for _, file := range respelled {
		if read(file) == nil {
			problems.Warnf(at, "there is no file %q; using %s, which Stage on Linux would not find", name, file)
			return file, nil
		}
	}
	return "", failures[0]
}

// LocateBitmap returns the file that Load reads for a bitmap, or else the one that Stage tries.
func (f *File) LocateBitmap(open Open, name string) string {
	file, err := locate(f.Name, name, problem.Place{}, &problem.List{}, func(file string) error {
		_, err := open(file)
		return err
	})
	switch {
	case err == nil:
		return file
	case f.stageFolder != "" && !path.IsAbs(name):
		return path.Join(f.stageFolder, name)
	}
	return candidates(f.Name, name)[0]
}

// candidates returns the paths to try: the name as written, relative to the world
// file's folder, and then its base name in that folder.
func candidates(top, name string) []string {
	folder := path.Dir(top)
	beside := path.Join(folder, path.Base(name))
	if !path.IsAbs(name) {
		name = path.Join(folder, name)
	}
	return slices.Compact([]string{name, beside})
}

package rosbag

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"callboard/internal/bagfile"
	"callboard/internal/safefile"
	"callboard/internal/sorting"
)

// loadFolder adds the files of a bag folder. It fails only if none is readable.
func (r *Reader) loadFolder() error {
	names, err := listedFiles(r.path)
	if err == nil && len(names) == 0 {
		names, err = foundFiles(r.path)
	}
	if err != nil {
		return err
	}
	var failures []error
	for _, name := range names {
		name = filepath.Join(r.path, name)
		if err := r.loadFile(source{name, name}); err != nil {
			if errors.Is(err, fs.ErrNotExist) {
				err = inFile(name, "this file of the bag is missing")
			} else if !isProblem(err) {
				return err
			}
			r.parts, failures = append(r.parts, unreadable{err}), append(failures, err)
		}
	}
	if len(failures) == len(names) {
		return failures[0]
	}
	return nil
}

// listedFiles returns the files that metadata.yaml names, if it exists.
func listedFiles(dir string) ([]string, error) {
	name := filepath.Join(dir, "metadata.yaml")
	text, err := safefile.Read(name, bagfile.MaxMetadata)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var metadata struct {
		Bag struct {
			Files []string `yaml:"relative_file_paths"`
		} `yaml:"rosbag2_bagfile_information"`
	}
	if err := yaml.Unmarshal(text, &metadata); err != nil {
		if _, ok := errors.AsType[*yaml.LoadErrors](err); ok {
			return nil, inFile(name, "expected rosbag2_bagfile_information with one list of relative_file_paths")
		}
		return nil, inFile(name, strings.TrimPrefix(err.Error(), "yaml: "))
	}
	var names []string
	seen := map[string]bool{}
	for _, file := range metadata.Bag.Files {
		// Early versions include the folder's name. Dropping it also keeps
		// every path inside the folder.
		if file = path.Base(strings.ReplaceAll(file, `\`, "/")); !seen[file] {
			names, seen[file] = append(names, file), true
		}
	}
	return names, nil
}

// foundFiles returns the split files NAME_0, NAME_1, ... or the only file of a
// bag without metadata.yaml, which the recorder writes only when it stops.
func foundFiles(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var names, all []string
	bags := map[string]bool{}
	for _, e := range entries {
		plain := strings.TrimSuffix(e.Name(), ".zstd")
		ext := filepath.Ext(plain)
		stem := strings.TrimRight(strings.TrimSuffix(plain, ext), "0123456789")
		if ext != ".db3" && ext != ".mcap" && ext != ".bag" || plain[0] == '.' || slices.Contains(all, plain) {
			continue
		}
		if all = append(all, e.Name()); strings.HasSuffix(stem, "_") {
			names, bags[stem+ext] = append(names, e.Name()), true
		}
	}
	switch {
	case len(all) == 0:
		return nil, inFile(dir, "the folder is not a ROS bag: expected a .db3, .mcap or .bag file, or a metadata.yaml that lists one")
	case len(all) == 1:
		return all, nil
	case len(bags) != 1:
		return nil, inFile(dir, fmt.Sprintf("the folder has %d files of different bags, from %s to %s, and no metadata.yaml that lists them; name the files to read", len(all), all[0], all[len(all)-1]))
	}
	sorting.SortStableFunc(names, func(a, b string) int {
		return cmp.Compare(len(strings.TrimSuffix(a, ".zstd")), len(strings.TrimSuffix(b, ".zstd")))
	})
	return names, nil
}

package safefile

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"callboard/internal/problem"
)

// Stat is os.Stat, except that the error wraps a *problem.MisnamedError if the file
// exists with another letter case or with slashes for backslashes. The errors of
// Open and the Read functions do the same.
func Stat(name string) (fs.FileInfo, error) {
	info, err := os.Stat(name)
	return info, explain(err)
}

// explain adds the name of the existing file, if any, to the error for a missing one.
func explain(err error) error {
	var missing *fs.PathError
	if errors.Is(err, fs.ErrNotExist) && errors.As(err, &missing) {
		if actual := respell(missing.Path); actual != "" {
			missing.Err = &problem.MisnamedError{Actual: actual, Err: missing.Err}
		}
	}
	return err
}

// slashes replaces backslashes, including those that a TOML string has turned into
// control characters, as in "keys\robot.key".
var slashes = strings.NewReplacer(`\`, "/", "\b", "/b", "\x1b", "/e", "\f", "/f", "\n", "/n", "\r", "/r", "\t", "/t")

// respell returns the file that name would mean on Windows, or "" if there is none.
func respell(name string) string {
	slashed := slashes.Replace(name)
	found := ""
	if strings.HasPrefix(slashed, "/") {
		found = "/"
	}
	for part := range strings.SplitSeq(slashed, "/") {
		if _, err := os.Lstat(filepath.Join(found, part)); err != nil {
			entries, _ := os.ReadDir(cmp.Or(found, ".")) // an unreadable directory has no match
			i := slices.IndexFunc(entries, func(e fs.DirEntry) bool { return strings.EqualFold(e.Name(), part) })
			if i < 0 {
				return ""
			}
			part = entries[i].Name()
		}
		found = filepath.Join(found, part)
	}
	if info, err := os.Stat(found); err != nil || info.IsDir() {
		return ""
	}
	return found
}

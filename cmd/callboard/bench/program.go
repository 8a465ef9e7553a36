package bench

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// findProgram returns the absolute path of the program that a flag names, so that it can
// run in another directory. A bare name is looked up in PATH, then in the working directory.
func findProgram(flag, name string) (string, error) {
	path, err := exec.LookPath(name)
	if err != nil && filepath.Base(name) == name && isFile(name) {
		path, err = exec.LookPath("./" + name)
	}
	if err != nil {
		return "", fmt.Errorf("--%s %s: %w", flag, name, errors.Unwrap(err))
	}
	if filepath.IsAbs(path) {
		return path, nil
	}
	// filepath.Abs would remove "..", which is wrong after a symbolic link.
	dir, err := os.Getwd()
	return dir + string(filepath.Separator) + path, err
}

package bench

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
)

// findProgram returns the path of the program that a flag names.
// A bare name is looked up in PATH, then in the working directory.
func findProgram(flag, name string) (string, error) {
	path, err := exec.LookPath(name)
	if err != nil && filepath.Base(name) == name && isFile(name) {
		path, err = exec.LookPath("./" + name)
	}
	if err != nil {
		return "", fmt.Errorf("--%s %s: %w", flag, name, errors.Unwrap(err))
	}
	return path, nil
}

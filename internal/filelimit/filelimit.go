// Package filelimit reports that the process has reached its limit on open files.
package filelimit

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// Check returns an error that names the limit if no further file can be opened.
func Check() error {
	probe, err := os.Open(os.DevNull)
	if err != nil {
		return explain(err)
	}
	probe.Close()
	return nil
}

// explain returns the limit that has caused an error and how to raise it, or nil if none has.
func explain(err error) error {
	switch {
	case errors.Is(err, syscall.EMFILE):
		return fmt.Errorf("the broker has reached its limit on open files (%s); raise it with ulimit -n, or with LimitNOFILE under systemd", processLimit())
	case errors.Is(err, syscall.ENFILE):
		return errors.New("the broker's machine has reached its limit on open files; raise it with sysctl (fs.file-max on Linux)")
	}
	return nil
}

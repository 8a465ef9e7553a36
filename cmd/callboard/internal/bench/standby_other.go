//go:build !linux

package bench

import (
	"errors"
	"os/exec"
	"time"
)

func forward(bool, ...string) error                   { return errors.ErrUnsupported }
func freeze(int, bool) error                          { return errors.ErrUnsupported }
func pause(int, time.Duration) (time.Duration, error) { return 0, errors.ErrUnsupported }
func fillDisk(int, bool) error                        { return errors.ErrUnsupported }

func sleepExactly(length time.Duration) { time.Sleep(length) }
func apart(*exec.Cmd)                   {}

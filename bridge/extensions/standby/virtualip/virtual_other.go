//go:build !linux

package virtualip

import (
	"context"
	"errors"
	"time"
)

// Keep reports Check's error and returns.
func Keep(_ context.Context, c Config, report func(error), _ ...time.Duration) { report(Check(c)) }

// Check reports that this platform has no virtual addresses.
func Check(Config) error {
	return errors.New("virtual addresses are supported on Linux only; expected standby.on_active, with a command that moves the address")
}

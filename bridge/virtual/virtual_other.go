//go:build !linux

package virtual

import (
	"context"
	"errors"
	"time"
)

// Hold is not done here.
func Hold(context.Context, Config, ...time.Duration) error {
	return errors.New("virtual addresses are supported on Linux only; expected standby.on_active, with a command that moves the address")
}

//go:build !linux

package lan

import "context"

// Measure returns ErrUnavailable.
func Measure(context.Context, System, Load, ...string) (*Figures, error) { return nil, ErrUnavailable }

// PeerIfAsked does nothing: there are no peers here.
func PeerIfAsked() {}

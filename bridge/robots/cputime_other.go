//go:build !linux && !darwin

package robots

import "time"

func threadTime() (time.Duration, bool) { return 0, false }

func processTime() time.Duration { return 0 }

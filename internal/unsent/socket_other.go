//go:build !linux && !darwin

package unsent

import "syscall"

func setLowWater(syscall.RawConn, int) bool { return false }

func isWritable(uintptr) bool { return true }

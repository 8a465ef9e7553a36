//go:build !linux

package robots

import "net"

// unreadBytes is not known here, so only a stall of the whole process is noticed.
func unreadBytes(net.Conn) uint64 { return 0 }

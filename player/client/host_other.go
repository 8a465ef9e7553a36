//go:build !linux

package client

import (
	"net"
	"time"
)

// isHostSilent leaves a dead host to keep-alive and to the system's limit on retransmissions.
func isHostSilent(net.Conn, time.Duration) bool { return false }

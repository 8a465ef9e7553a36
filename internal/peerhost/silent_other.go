//go:build !linux

package peerhost

import (
	"net"
	"time"
)

// IsSilent leaves a dead host to keep-alive and to the system's limit on retransmissions.
func IsSilent(net.Conn, time.Duration) bool { return false }

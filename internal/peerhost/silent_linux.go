package peerhost

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// IsSilent reports whether the peer's kernel owes an acknowledgement, and has sent nothing for
// the given time. Keep-alive does not apply while data is unacknowledged, and Linux would retransmit
// for 15 minutes. TCP_USER_TIMEOUT is no substitute: it also ends a connection that is merely not read.
func IsSilent(conn net.Conn, limit time.Duration) bool {
	tcp, isTCP := conn.(*net.TCPConn)
	if !isTCP {
		return false
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return false
	}
	var info *unix.TCPInfo
	var infoErr error
	err = raw.Control(func(fd uintptr) {
		info, infoErr = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	})
	if err != nil || infoErr != nil {
		return false // the kernel's own timeouts remain
	}
	isOwed := info.Retransmits > 0 || info.Probes > 1
	silence := time.Duration(min(info.Last_ack_recv, info.Last_data_recv)) * time.Millisecond
	return isOwed && silence >= limit
}

package gateway

import (
	"log/slog"
	"net"
	"time"

	"callboard/internal/peerhost"
)

const (
	hostTimeout       = 3 * time.Second
	hostCheckInterval = 250 * time.Millisecond
)

// keepAlive makes an idle connection's host owe acknowledgements too.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 3}

// hostWatch is a listener whose connections end when their program's host falls silent.
// Player has no heartbeat, so the program's robots would otherwise keep driving.
type hostWatch struct {
	net.Listener
	log *slog.Logger
}

func (w hostWatch) Accept() (net.Conn, error) {
	conn, err := w.Listener.Accept()
	tcp, isTCP := conn.(*net.TCPConn)
	if err != nil || !isTCP {
		return conn, err
	}
	if err := tcp.SetKeepAliveConfig(keepAlive); err != nil {
		w.log.Warn("cannot watch the host of a Player program", "client", tcp.RemoteAddr(), "error", err)
	}
	w.check(tcp)
	return conn, nil
}

// check repeats itself until the connection is closed.
func (w hostWatch) check(conn *net.TCPConn) {
	if peerhost.IsSilent(conn, hostTimeout) {
		w.log.Warn("disconnecting a Player program whose host does not answer", "client", conn.RemoteAddr())
		conn.Close()
	} else if isOpen(conn) {
		time.AfterFunc(hostCheckInterval, func() { w.check(conn) })
	}
}

func isOpen(conn *net.TCPConn) bool {
	raw, err := conn.SyscallConn()
	return err == nil && raw.Control(func(uintptr) {}) == nil
}

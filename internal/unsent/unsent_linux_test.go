package unsent

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestWriteWaitsWhileDataIsUnsent(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	defer listener.Close()
	near, err := net.Dial("tcp", listener.Addr().String())
	must(err)
	defer near.Close()
	far, err := listener.Accept()
	must(err)
	defer far.Close()

	limited := Limit(near)
	piece := make([]byte, 1000)
	for err == nil { // until the peer's window is closed
		must(limited.SetWriteDeadline(time.Now().Add(100 * time.Millisecond)))
		_, err = limited.Write(piece)
	}
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal(err)
	}
	socket, err := near.(*net.TCPConn).SyscallConn()
	must(err)
	var held int
	must(socket.Control(func(fd uintptr) { held, err = unix.IoctlGetInt(int(fd), unix.SIOCOUTQNSD) }))
	must(err)
	if held > Bytes+len(piece) {
		t.Errorf("the kernel holds %d unsent bytes, want at most %d", held, Bytes+len(piece))
	}

	go io.Copy(io.Discard, far)
	must(limited.SetWriteDeadline(time.Now().Add(time.Minute)))
	_, err = limited.Write(piece)
	must(err)
}

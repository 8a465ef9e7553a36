package unsent

import (
	"errors"
	"net"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestPacerStopsAWriterWithinAPiece(t *testing.T) {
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

	pacer := NewPacer(near)
	message := make([]byte, 1000)
	for err == nil { // until the peer's window is closed
		must(near.SetWriteDeadline(time.Now().Add(100 * time.Millisecond)))
		pacer.piece = slowPiece
		if !pacer.IsReady() {
			err = pacer.Wait()
			continue
		}
		var n int
		n, err = near.Write(message)
		pacer.Wrote(n)
	}
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal(err)
	}
	socket, err := near.(*net.TCPConn).SyscallConn()
	must(err)
	var held int
	must(socket.Control(func(fd uintptr) { held, err = unix.IoctlGetInt(int(fd), unix.SIOCOUTQNSD) }))
	must(err)
	if limit := Bytes + slowPiece + len(message); held > limit {
		t.Errorf("%d bytes are unsent, want at most %d", held, limit)
	}
	if allocations := testing.AllocsPerRun(100, func() { pacer.probe.hasRoom() }); allocations != 0 {
		t.Errorf("a check takes %v allocations, want none", allocations)
	}
}

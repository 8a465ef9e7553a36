package peerhost

import (
	"net"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"callboard/internal/testing/systemtest"
)

func TestIsSilent(t *testing.T) {
	systemtest.Require(t)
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

	_, err = near.Write([]byte("never read"))
	must(err)
	if IsSilent(near, 0) {
		t.Fatal("a peer that does not read counts as a dead host")
	}

	dropAll := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	raw, err := far.(*net.TCPConn).SyscallConn()
	must(err)
	must(raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, dropAll)
	}))
	must(err)
	_, err = near.Write([]byte("never acknowledged"))
	must(err)
	giveUp := time.Now().Add(time.Minute)
	for ticks := time.Tick(20 * time.Millisecond); !IsSilent(near, 100*time.Millisecond); <-ticks {
		if time.Now().After(giveUp) {
			t.Fatal("a host that acknowledges nothing counts as alive")
		}
	}
	if IsSilent(near, time.Hour) {
		t.Error("the host counts as dead before the limit")
	}
}

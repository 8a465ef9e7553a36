package pair

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"callboard/internal/deadline"

	"golang.org/x/sys/unix"
)

// syncData brings what was written in place to the disk.
func syncData(f *os.File) error { return unix.Fdatasync(int(f.Fd())) }

// unread returns how many bytes have arrived on a connection and were not read.
func unread(c net.Conn) (n int) {
	raw, is := c.(syscall.Conn)
	if !is {
		return 0
	}
	rc, err := raw.SyscallConn()
	if err != nil {
		return 0
	}
	_ = rc.Control(func(fd uintptr) { n, _ = unix.IoctlGetInt(int(fd), unix.TIOCINQ) }) // closed: nothing comes
	return n
}

// writeNow returns a function that writes what a connection takes without waiting, and
// says how much that was; nil over TLS.
func writeNow(c net.Conn) func([]byte) int {
	tcp, is := deadline.Unwrap(c).(*net.TCPConn)
	if _, secure := c.(*tls.Conn); secure || !is {
		return nil
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nil
	}
	return func(b []byte) int { return deadline.WriteNow(raw, b) }
}

// lockProgram keeps the program in memory where that is allowed (H8). A standby has never
// run the code that it needs to take over. The heap is not locked: Go could not give it back.
func lockProgram() {
	program, _ := os.Executable()
	maps, _ := os.ReadFile("/proc/self/maps")
	for line := range strings.Lines(string(maps)) {
		var from, to uintptr
		if _, err := fmt.Sscanf(line, "%x-%x", &from, &to); err == nil && program != "" && strings.HasSuffix(line, " "+program+"\n") {
			_, _, _ = unix.Syscall(unix.SYS_MLOCK, from, to-from, 0) // not allowed
		}
	}
}

// hastened is the nice value of a side's process.
const hastened = -20

// Hasten has this process run before others where that is allowed: its beats are due
// each T, and threads that carry them are no others than those that do all else (H8).
//
// Many kernels share the processors out among sessions first (autogroup). A session that this
// process leads is hastened too; another one, as a terminal's, would stay so after it.
func Hasten() {
	if session, err := unix.Getsid(0); err == nil && session == os.Getpid() {
		_ = os.WriteFile("/proc/self/autogroup", []byte(strconv.Itoa(hastened)), 0) // not allowed, or there is none
	}
	threads, err := os.ReadDir("/proc/self/task")
	if err != nil {
		return
	}
	for _, t := range threads { // those that are made later are as the one that makes them
		if id, err := strconv.Atoi(t.Name()); err == nil {
			_ = unix.Setpriority(unix.PRIO_PROCESS, id, hastened) // not allowed
		}
	}
}

// sleep has the calling thread sleep. A sleeping goroutine would wait for a thread that
// wakes it, and that is none which goes before others.
func sleep(length time.Duration) {
	left := unix.NsecToTimespec(max(int64(length), 1))
	for unix.ClockNanosleep(unix.CLOCK_MONOTONIC, 0, &left, &left) == unix.EINTR {
	}
}

// shortSlice is the least time slice that Linux grants (from 6.12 on). A thread that wakes
// goes before those with longer ones.
const shortSlice = 100 * time.Microsecond

// ahead has the calling goroutine run on a thread of its own, which goes before others when
// it wakes. It is no real-time thread: on a busy machine such threads stalled,
// probably spinning in Go's runtime for an ordinary one that they kept from its processor.
func ahead() {
	runtime.LockOSThread()
	if attr, err := unix.SchedGetAttr(0, 0); err == nil {
		attr.Runtime = uint64(shortSlice)
		_ = unix.SchedSetAttr(0, attr, 0) // it stays as it is
	}
}

// pin keeps the calling thread on the nth processor that it may use, if there are that many.
func pin(n int) {
	var allowed, one unix.CPUSet
	if unix.SchedGetaffinity(0, &allowed) != nil || n >= allowed.Count() {
		return
	}
	cpu := 0
	for ; !allowed.IsSet(cpu) || n > 0; cpu++ {
		if allowed.IsSet(cpu) {
			n--
		}
	}
	one.Set(cpu)
	_ = unix.SchedSetaffinity(0, &one) // not allowed
}

package bench

import (
	"net"
	"os/exec"
	"syscall"
	"time"
	"unsafe"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// forward has ports of bridges forward, or drop all. That takes microseconds, so it happens
// to all at once; to set a link down takes milliseconds.
func forward(on bool, ports ...string) error {
	const disabled, forwarding = 0, 3 // BR_STATE_*
	state := byte(disabled)
	if on {
		state = forwarding
	}
	var requests []*nl.NetlinkRequest
	for _, name := range ports {
		port, err := net.InterfaceByName(name)
		if err != nil {
			return err
		}
		link := nl.NewIfInfomsg(unix.AF_BRIDGE)
		link.Index = int32(port.Index)
		info := nl.NewRtAttr(unix.IFLA_PROTINFO|unix.NLA_F_NESTED, nil)
		info.AddRtAttr(unix.IFLA_BRPORT_STATE, []byte{state})
		r := nl.NewNetlinkRequest(unix.RTM_SETLINK, unix.NLM_F_ACK)
		r.AddData(link)
		r.AddData(info)
		requests = append(requests, r)
	}
	for _, r := range requests {
		if _, err := r.Execute(unix.NETLINK_ROUTE, 0); err != nil {
			return err
		}
	}
	return nil
}

// sleepExactly sleeps by the kernel's timer. Go's end when the process next wakes, which
// mostly is for a reading.
func sleepExactly(length time.Duration) {
	left := unix.NsecToTimespec(int64(length))
	for unix.Nanosleep(&left, &left) == unix.EINTR {
	}
}

// apart has a command lead a session of its own, which the kernel gives a share of the
// processors of its own. No terminal signals it, so it is interrupted when this process ends.
func apart(c *exec.Cmd) {
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGINT}
}

// freeze stops a process, or lets it go on.
func freeze(pid int, on bool) error {
	if on {
		return unix.Kill(pid, unix.SIGSTOP)
	}
	return unix.Kill(pid, unix.SIGCONT)
}

// pause stops a process for a short time, and returns how long that really was.
func pause(pid int, length time.Duration) (time.Duration, error) {
	left := unix.NsecToTimespec(int64(length))
	var began, ended unix.Timespec
	if why := stopFor(uintptr(pid), &left, &began, &ended); why != 0 {
		return 0, why
	}
	return time.Duration(ended.Nano() - began.Nano()), nil
}

// stopFor has no place at which Go's scheduler could make the stop longer. Only meanwhile its
// thread goes before all others: the runtime's code must not run so (see pair's ahead).
//
//go:nosplit
func stopFor(pid uintptr, length, began, ended *unix.Timespec) syscall.Errno {
	high, none := int32(50), int32(0)
	if _, _, why := syscall.RawSyscall(unix.SYS_SCHED_SETSCHEDULER, 0, unix.SCHED_FIFO, uintptr(unsafe.Pointer(&high))); why != 0 {
		return why
	}
	_, _, _ = syscall.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_MONOTONIC, uintptr(unsafe.Pointer(began)), 0)
	_, _, _ = syscall.RawSyscall(unix.SYS_KILL, pid, uintptr(unix.SIGSTOP), 0)
	for why := unix.EINTR; why == unix.EINTR; { // the stop itself brings a SIGCHLD
		_, _, why = syscall.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(length)), uintptr(unsafe.Pointer(length)), 0)
	}
	_, _, _ = syscall.RawSyscall(unix.SYS_KILL, pid, uintptr(unix.SIGCONT), 0)
	_, _, _ = syscall.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_MONOTONIC, uintptr(unsafe.Pointer(ended)), 0)
	_, _, why := syscall.RawSyscall(unix.SYS_SCHED_SETSCHEDULER, 0, unix.SCHED_NORMAL, uintptr(unsafe.Pointer(&none)))
	return why
}

// fillDisk has a process write nothing beyond the first 4 KiB of any file, or all again.
func fillDisk(pid int, full bool) error {
	limit := unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
	if full {
		limit.Cur = 4096
	}
	return unix.Prlimit(pid, unix.RLIMIT_FSIZE, &limit, nil)
}

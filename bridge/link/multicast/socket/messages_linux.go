package socket

import (
	"encoding/binary"
	"net/netip"
	"syscall"
	"unsafe"

	"callboard/bridge/link"

	"golang.org/x/sys/unix"
)

// messages are what one call of sendmmsg or recvmmsg takes: a run each. They serve one
// socket in one direction.
//
// The calls never wait, so Go's scheduler is not told of them. If it is, as by package ipv4, its
// monitor wakes with each, which costs more than the call.
type messages struct {
	raw syscall.RawConn
	try func(fd uintptr) bool // is attempt; made once

	heads [batch]struct { // struct mmsghdr
		unix.Msghdr
		length uint32
	}
	addresses [batch]unix.RawSockaddrInet4
	parts     [batch][]unix.Iovec
	oob       [batch][128]byte
	buffers   [batch][]byte // to receive into

	call, count uintptr
	done        int
	failed      syscall.Errno
}

func newMessages(raw syscall.RawConn) *messages {
	m := &messages{raw: raw}
	m.try = m.attempt
	return m
}

// attempt makes the call. It reports false if the socket is not ready.
func (m *messages) attempt(fd uintptr) bool {
	for m.failed = unix.EINTR; m.failed == unix.EINTR; {
		var n uintptr
		n, _, m.failed = unix.RawSyscall6(m.call, fd, uintptr(unsafe.Pointer(&m.heads)), m.count, 0, 0, 0)
		m.done = int(n)
	}
	return m.failed != unix.EAGAIN
}

// do makes a call with the first n messages when the socket is ready, and returns how many it
// has taken.
func (m *messages) do(whenReady func(func(uintptr) bool) error, call uintptr, n int) (int, error) {
	m.call, m.count = call, uintptr(n)
	if err := whenReady(m.try); err != nil {
		return 0, err
	}
	if m.failed != 0 {
		return 0, m.failed
	}
	return m.done, nil
}

// describe makes the head of a message, whose parts are set.
func (m *messages) describe(i, oob int) {
	h := &m.heads[i].Msghdr
	*h = unix.Msghdr{Name: (*byte)(unsafe.Pointer(&m.addresses[i])), Namelen: unix.SizeofSockaddrInet4, Iov: &m.parts[i][0], Control: &m.oob[i][0]}
	h.SetIovlen(len(m.parts[i]))
	h.SetControllen(oob)
}

func (m *messages) addPart(i int, b []byte) {
	part := unix.Iovec{Base: unsafe.SliceData(b)}
	part.SetLen(len(b))
	m.parts[i] = append(m.parts[i], part)
}

// put makes a message of a run.
func (m *messages) put(i int, to netip.AddrPort, run []link.Datagram) {
	m.addresses[i] = unix.RawSockaddrInet4{Family: unix.AF_INET}
	binary.BigEndian.PutUint16((*[2]byte)(unsafe.Pointer(&m.addresses[i].Port))[:], to.Port())
	if to.Addr().Is4() {
		m.addresses[i].Addr = to.Addr().As4()
	} else {
		m.addresses[i].Family = unix.AF_INET6 // the kernel refuses it
	}
	m.parts[i] = m.parts[i][:0]
	for _, d := range run {
		m.addPart(i, d.Content)
	}
	if len(run) == 1 {
		m.describe(i, 0)
		return
	}
	h := (*unix.Cmsghdr)(unsafe.Pointer(&m.oob[i]))
	h.Level, h.Type = unix.IPPROTO_UDP, unix.UDP_SEGMENT
	h.SetLen(unix.CmsgLen(2))
	binary.NativeEndian.PutUint16(m.oob[i][unix.CmsgLen(0):], uint16(len(run[0].Content)))
	m.describe(i, unix.CmsgSpace(2))
}

// send sends the first n messages, and returns how many have gone.
func (m *messages) send(n int) (int, error) { return m.do(m.raw.Write, unix.SYS_SENDMMSG, n) }

// receive waits for messages, and returns how many have come.
func (m *messages) receive() (int, error) {
	for i := range batch {
		if m.buffers[i] == nil {
			m.buffers[i] = make([]byte, maxRunBytes)
			m.addPart(i, m.buffers[i])
		}
		m.describe(i, len(m.oob[i]))
	}
	return m.do(m.raw.Read, unix.SYS_RECVMMSG, batch)
}

// received returns one of them, with its control messages. The run is nil if it was cut.
func (m *messages) received(i int) (from netip.Addr, run, oob []byte) {
	h := &m.heads[i]
	if h.Flags&unix.MSG_TRUNC == 0 {
		run = m.buffers[i][:h.length]
	}
	return netip.AddrFrom4(m.addresses[i].Addr), run, m.oob[i][:h.Controllen]
}

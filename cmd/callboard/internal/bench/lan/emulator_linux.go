package lan

import (
	"cmp"
	"context"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"time"

	"callboard/bridge/link/multicast"

	"golang.org/x/sys/unix"
)

const (
	minDelay, maxDelay = 100 * time.Microsecond, 300 * time.Microsecond // one way
	ethernetHead       = 14
	ipHead, udpHead    = 20, 8
)

// emulator is a switch between TUN devices. A machine's wire sends a packet at a time.
// Each copy then takes a random delay, but overtakes none of the same machine.
type emulator struct {
	load    Load
	devices []int           // by machine; the sender's first
	begun   <-chan struct{} // until it is closed, nothing is lost or counted
	wire    Wire

	random  *rand.Rand
	free    map[int]time.Duration    // by machine: when its wire has sent all
	last    map[[2]int]time.Duration // from, to: when the last packet arrives
	packets []packet                 // on their way, by arrival
}

type packet struct {
	at      time.Duration
	to      int
	content []byte
}

// run carries packets until ctx ends. It waits in ppoll: Go's timers are 1 ms coarse.
func (e *emulator) run(ctx context.Context) {
	e.random, e.free, e.last = rand.New(rand.NewPCG(e.load.Seed, 0)), map[int]time.Duration{}, map[[2]int]time.Duration{}
	fds := make([]unix.PollFd, len(e.devices))
	for i, fd := range e.devices {
		fds[i] = unix.PollFd{Fd: int32(fd), Events: unix.POLLIN}
	}
	buffer := make([]byte, 2048)
	for began := time.Now(); ctx.Err() == nil; {
		wait := 100 * time.Millisecond
		for ; len(e.packets) > 0; e.packets = e.packets[1:] {
			p := e.packets[0]
			if left := p.at - time.Since(began); left > 0 {
				wait = min(wait, left)
				break
			}
			_, _ = unix.Write(e.devices[p.to], p.content) // else it is lost
		}
		if _, err := unix.Ppoll(fds, new(unix.NsecToTimespec(int64(wait))), nil); err != nil {
			continue // a signal
		}
		for from, fd := range fds {
			if fd.Revents == 0 {
				continue
			}
			if n, _ := unix.Read(int(fd.Fd), buffer); n >= ipHead && buffer[0]>>4 == 4 {
				e.take(time.Since(began), from, slices.Clone(buffer[:n]))
			}
		}
	}
}

// take sends an IPv4 packet on its way.
func (e *emulator) take(now time.Duration, from int, ip []byte) {
	slow, size := time.Duration(e.load.Slow), len(ip)+ethernetHead
	e.free[from] = max(e.free[from], now) + slow*time.Duration(float64(size)*8e9/e.load.Bits)
	switch {
	case !e.counts():
	case from == 0:
		e.wire.Bytes += size
	case isNACK(ip):
		e.wire.NACKs++
	}
	if e.loses(from, e.load.Shared) {
		return
	}
	toAll, addressee := ip[16]>>4 == 0xe, int(ip[19])-1
	for to := range e.devices {
		if to == from || !toAll && to != addressee || e.loses(from, e.load.Loss) {
			continue
		}
		way := [2]int{from, to}
		e.last[way] = max(e.last[way]+1, e.free[from]+slow*(minDelay+time.Duration(e.random.Int64N(int64(maxDelay-minDelay)))))
		i, _ := slices.BinarySearchFunc(e.packets, e.last[way], func(p packet, at time.Duration) int { return cmp.Compare(p.at, at) })
		e.packets = slices.Insert(e.packets, i, packet{e.last[way], to, ip})
	}
}

func (e *emulator) counts() bool {
	select {
	case <-e.begun:
		return true
	default:
		return false
	}
}

func (e *emulator) loses(from int, share float64) bool {
	lost := e.counts() && e.random.Float64() < share
	if lost && from == 0 {
		e.wire.Losses++
	}
	return lost
}

// isNACK reports whether a packet is a NACK, Callboard's or NORM's.
func isNACK(ip []byte) bool {
	const normNACK = 0x14 // version 1, type 4
	if ip[9] != unix.IPPROTO_UDP || len(ip) <= ipHead+udpHead || binary.BigEndian.Uint16(ip[ipHead+2:]) != group.Port() {
		return false
	}
	datagram := ip[ipHead+udpHead:]
	head, err := multicast.ReadHead(datagram)
	return err == nil && head.Kind == multicast.KindNACK || datagram[0] == normNACK
}

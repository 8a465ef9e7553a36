// Package memnet is a TCP network in memory, for tests in simulated time. All hosts share
// the ports of 127.0.0.1, and each can be unplugged, stalled or crashed. The path between two
// hosts can have a bandwidth and a delay.
package memnet

import (
	"net"
	"strconv"
	"sync"
	"time"
)

// Latency is how long bytes travel. In simulated time, a sender has therefore finished its
// work before the receiver begins, whatever the scheduler does.
const Latency = 100 * time.Microsecond

const (
	firstPort = 20000
	portGap   = 16 // between free ports: a gateway takes consecutive ones
)

// Network connects hosts. The zero value has none.
type Network struct {
	mu        sync.Mutex // guards all hosts, listeners and connections
	listeners map[int]*listener
	hosts     []*Host
	freePorts int // handed out so far
	dials     int
}

// NewHost adds a host.
func (n *Network) NewHost() *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners == nil {
		n.listeners = map[int]*listener{}
	}
	h := &Host{network: n, conns: map[*conn]struct{}{}, directions: map[*Host]*direction{}}
	n.hosts = append(n.hosts, h)
	return h
}

// FreeAddress returns an address that no earlier call has returned.
func (n *Network) FreeAddress() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return loopback(n.freePort()).String()
}

func (n *Network) freePort() int {
	n.freePorts++
	return firstPort + portGap*n.freePorts
}

// Close crashes all hosts.
func (n *Network) Close() {
	n.mu.Lock()
	hosts := n.hosts
	n.mu.Unlock()
	for _, h := range hosts {
		h.Crash()
	}
}

func loopback(port int) *net.TCPAddr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port} }

func portOf(address string) (int, error) {
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(port)
}

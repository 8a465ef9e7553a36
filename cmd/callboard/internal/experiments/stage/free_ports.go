package stage

import (
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
)

// Player's ports are below those that systems assign to sockets, so that none is taken by
// chance while the world loads.
const (
	lowestPort = 10000
	portCount  = 32768 - lowestPort
)

// portPool hands out free ports in turn, from a random start. It is safe for concurrent use.
type portPool struct {
	mu   sync.Mutex
	next int // an offset from lowestPort
}

func newPortPool() *portPool { return &portPool{next: rand.IntN(portCount)} }

func (p *portPool) take(count int) (ports []int, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for range portCount {
		p.next = (p.next + 1) % portCount
		if err = checkFree(lowestPort + p.next); err == nil {
			ports = append(ports, lowestPort+p.next)
		}
		if len(ports) == count {
			return ports, nil
		}
	}
	return nil, fmt.Errorf("found only %d of %d free ports for Player: %w", len(ports), count, err)
}

// checkFree tries TCP and UDP, because Player listens on both.
func checkFree(port int) error {
	address := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	defer listener.Close()
	socket, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	return socket.Close()
}

package lan

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Ports are fixed: the namespaces are new.
var group = netip.MustParseAddrPort("239.255.67.66:8803")

const (
	senderPort   = "8801"
	roleVariable = "CALLBOARD_BENCH_PEER"

	// A message begins with its number and when it was sent. A delivery is these, and when
	// it arrived: 8 bytes each, times in ns of the wall clock, which processes share.
	headSize     = 16
	deliverySize = 24
)

// role is what a peer is told to do.
type role struct {
	system                           System
	number, members, bytes, messages int   // the sender's number is 0
	interval                         int64 // ns between two messages
	slow                             int
	bits                             float64
	device                           string
}

func (r *role) String() string {
	return fmt.Sprintln(r.system, r.number, r.members, r.bytes, r.messages, r.interval, r.slow, r.bits, r.device)
}

func (r *role) senderAddress() string {
	return net.JoinHostPort(addressOf(r.device, 0).String(), senderPort)
}

// peer is this process as a peer.
type peer struct {
	role
	mu         sync.Mutex
	deliveries []byte
}

// sendFunc sends a message. more says that the next one follows at once.
type sendFunc func(message []byte, more bool)

// PeerIfAsked returns at once, unless Measure has started this process: then it is a
// peer, to the process's end.
func PeerIfAsked() {
	text := os.Getenv(roleVariable)
	if text == "" {
		return
	}
	p := new(peer)
	must(fmt.Sscan(text, &p.system, &p.number, &p.members, &p.bytes, &p.messages, &p.interval, &p.slow, &p.bits, &p.device))
	p.deliveries = make([]byte, 0, p.messages*deliverySize)
	begin := make(chan struct{})
	go func() {
		send := map[System]func() sendFunc{Callboard: p.openLinks, UDP: p.openUDP, TCP: p.openTCP}[p.system]()
		fmt.Println("ready")
		<-begin
		p.sendAll(send)
		fmt.Println("done")
	}()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		close(begin)
	}
	p.mu.Lock()
	fmt.Printf("deliveries\n%s", p.deliveries)
	os.Exit(0)
}

// check ends a peer that has failed.
func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "peer:", err)
		os.Exit(1)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

// sendAll sends the messages, paced by a timerfd: Go's timers are 1 ms coarse.
func (p *peer) sendAll(send sendFunc) {
	fd, every := must(unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK)), unix.NsecToTimespec(p.interval)
	check(unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Value: every, Interval: every}, nil))
	timer := os.NewFile(uintptr(fd), "timer")
	defer timer.Close()
	message := make([]byte, p.bytes)
	var due uint64
	for i := range p.messages {
		if p.interval > 0 && due == 0 {
			check(binary.Read(timer, binary.NativeEndian, &due))
		}
		due--
		binary.NativeEndian.PutUint64(message, uint64(i))
		binary.NativeEndian.PutUint64(message[8:], uint64(time.Now().UnixNano()))
		send(message, p.interval == 0 && i+1 < p.messages)
	}
}

// deliver notes that a message has arrived.
func (p *peer) deliver(message []byte) {
	if len(message) != p.bytes {
		check(fmt.Errorf("a message of %d bytes; expected %d", len(message), p.bytes))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.deliveries = binary.NativeEndian.AppendUint64(append(p.deliveries, message[:headSize]...), uint64(time.Now().UnixNano()))
	if binary.NativeEndian.Uint64(message) == uint64(p.messages-1) {
		fmt.Println("done")
	}
}

// until asks again and again, for what has no event.
func until(every time.Duration, holds func() bool) {
	ticks := time.NewTicker(every)
	defer ticks.Stop()
	for !holds() {
		<-ticks.C
	}
}

// openUDP has a datagram for each message, which IP cuts into fragments.
func (p *peer) openUDP() sendFunc {
	to := net.UDPAddrFromAddrPort(group)
	if p.number == 0 {
		conn := must(net.DialUDP("udp4", nil, to))
		return func(message []byte, _ bool) { must(conn.Write(message)) }
	}
	conn := must(net.ListenMulticastUDP("udp4", must(net.InterfaceByName(p.device)), to))
	check(conn.SetReadBuffer(4 << 20))
	go func() {
		for message := make([]byte, p.bytes); ; {
			p.deliver(message[:must(conn.Read(message))])
		}
	}()
	return nil
}

func (p *peer) dialSender() (conn net.Conn) {
	until(10*time.Millisecond, func() bool {
		conn, _ = net.Dial("tcp", p.senderAddress()) // it may not listen yet
		return conn != nil
	})
	return conn
}

// openTCP writes each message to one member after the other.
func (p *peer) openTCP() sendFunc {
	const buffer = 64 << 10
	if p.number > 0 {
		conn := p.dialSender()
		go func() {
			in, message := bufio.NewReaderSize(conn, buffer), make([]byte, p.bytes)
			for range p.messages {
				p.deliver(message[:must(io.ReadFull(in, message))])
			}
		}()
		return nil
	}
	listener := must(net.Listen("tcp", p.senderAddress()))
	var members []*bufio.Writer
	for range p.members {
		members = append(members, bufio.NewWriterSize(must(listener.Accept()), buffer))
	}
	return func(message []byte, more bool) {
		for _, out := range members {
			if must(out.Write(message)); !more {
				check(out.Flush())
			}
		}
	}
}

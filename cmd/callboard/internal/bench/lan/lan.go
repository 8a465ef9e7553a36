// Package lan measures ways to send one stream of messages to several machines of a
// LAN. Each machine is a process (a peer) in a network namespace of its own. Between
// them an emulator delays and loses packets, since many kernels have no netem. It takes
// Linux, and the right to make namespaces.
//
// A peer prints "ready". The sender then waits for a line, sends, and prints "done"; a
// member prints "done" when it has the last message. When its input ends, a peer prints
// its deliveries in binary, and ends.
package lan

import (
	"errors"
	"time"
)

// System is a way to send.
type System string

// The systems that are compared.
const (
	Callboard System = "Callboard" // a broker's links on a segment; a message is a reading
	UDP       System = "UDP"       // plain multicast, which repairs nothing
	TCP       System = "TCP"       // a connection to each member
	NORM      System = "NORM"      // RFC 5740, by libnorm; see BuildNORM
)

// Load is a stream, and the network that it crosses.
type Load struct {
	Members  int
	Bytes    int // of a message, up to 60,000; at least 24, and 10 more for each member
	Messages int
	// Rate is in messages/s. With 0 they go as fast as they can, and all peers share a
	// loopback in place of the emulator.
	Rate int

	Bits   float64       // a second, of each machine's wire; 0: 1 Gbit/s
	Loss   float64       // share of packets that each machine loses alone
	Shared float64       // share that all lose
	Seed   uint64        // of losses and delays
	Stall  time.Duration // for which the last member is stopped, from the first message on

	// Slow is by how much the network, the rate and the systems' timers are slowed down.
	// Delays are divided by it, so that a busy machine's scheduling counts little. The
	// kernel's timers for TCP are not slowed. 0 is 1.
	Slow int
}

// Figures are what was measured.
type Figures struct {
	Delivered  int             // to all members together
	Disordered int             // of them twice, or behind a later one
	Delays     []time.Duration // of deliveries, ascending; not a stalled member's
	Rate       float64         // messages/s that the slowest member got
	Processor  time.Duration   // of all peers
	Wire
}

// Wire is what the emulator has counted.
type Wire struct {
	Bytes  int // that the sender has sent, with the heads of Ethernet, IP and UDP or TCP
	Losses int // of the sender's packets; what all lose at once is one
	NACKs  int
}

// ErrUnavailable says that this process cannot make network namespaces.
var ErrUnavailable = errors.New("network namespaces are unavailable: they require Linux, /dev/net/tun, and root or unshare --map-root-user")

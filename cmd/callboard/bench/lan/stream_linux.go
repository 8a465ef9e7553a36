package lan

import (
	"cmp"
	"encoding/binary"
	"io"
	"math"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"callboard/bridge/link"
	"callboard/bridge/multicast"
	"callboard/bridge/segment"
)

// stream runs the rules of multicast on a broker's sockets, without links: their messages go
// over plain connections, and nothing else does.
type stream struct {
	*peer
	sockets *segment.Segment
	alarm   link.Alarm
	begun   time.Time

	mu         sync.Mutex
	machine    *multicast.Segment
	neighbours []*neighbour  // by session, from 1
	rings      time.Duration // when the alarm does
	dropped    uint32
	out        []link.Datagram
	taken      multicast.Taken
	reading    int // bytes of one, in a series of a message's size
}

type neighbour struct {
	conn     net.Conn
	statuses netip.AddrPort // where it takes them
}

// openStream sends messages as series of their size.
func (p *peer) openStream() sendFunc {
	sockets := must(segment.Open(segment.Config{Interface: p.device, Group: group}))
	empty := multicast.Series{Readings: make([][]byte, 1), Sections: make([]multicast.Section, p.members)}
	s := &stream{peer: p, sockets: sockets, alarm: must(sockets.NewAlarm()), begun: time.Now(), rings: math.MaxInt64, reading: p.bytes - empty.Size()}
	s.machine = multicast.NewSegment(multicast.Config{
		Sender: multicast.SenderConfig{Stream: multicast.Stream{ID: multicast.StreamID{1, byte(p.number)}}, Group: group, Port: sockets.Port(), Rate: p.bits},
		Window: sockets.Window(),
	}, 0)
	go s.receive()
	go s.ring()
	if p.number > 0 {
		s.meet(p.dialSender())
		return nil
	}
	listener := must(net.Listen("tcp", p.senderAddress()))
	for range p.members {
		s.meet(must(listener.Accept()))
	}
	until(10*time.Millisecond, func() bool {
		return !slices.ContainsFunc(s.status().Peers, func(p multicast.PeerStatus) bool { return !p.Member })
	})
	return s.sender()
}

// meet begins a session, and takes its messages: each behind its length.
func (s *stream) meet(conn net.Conn) {
	n, address := &neighbour{conn: conn}, conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.neighbours = append(s.neighbours, n)
	session := uint64(len(s.neighbours))
	s.step(&multicast.Up{Session: session, Address: address})
	go func() {
		for length := uint16(0); binary.Read(conn, binary.BigEndian, &length) == nil; {
			content := make([]byte, length)
			must(io.ReadFull(conn, content))
			m := must(multicast.ReadMessage(content))
			s.mu.Lock()
			if offer, is := m.(*multicast.Offer); is {
				n.statuses = netip.AddrPortFrom(address, offer.Port)
			}
			s.step(&multicast.Told{Session: session, Message: m})
			s.mu.Unlock()
		}
	}()
}

func (s *stream) receive() {
	var in multicast.Received
	check(s.sockets.Receive(func(from netip.Addr, datagram []byte, dropped uint32) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if dropped != s.dropped {
			s.dropped = dropped
			s.step(&multicast.SocketDropped{Total: dropped})
		}
		in = multicast.Received{From: from, Datagram: datagram}
		s.step(&in)
	}))
}

func (s *stream) ring() {
	for range s.alarm.Rings() {
		s.mu.Lock()
		s.rings = math.MaxInt64
		s.step(nil)
		s.mu.Unlock()
	}
}

func (s *stream) status() multicast.Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.machine.Status()
}

// step steps the machine and carries out what it puts out. mu is held.
func (s *stream) step(in multicast.Input) {
	now := time.Since(s.begun) / time.Duration(s.slow)
	s.machine.Step(now, in)
	for s.carryOut() {
		s.machine.Step(now, &s.taken)
	}
	if at := s.machine.Deadline(); at < s.rings {
		s.rings = at
		s.alarm.Set(max(at-now, 0) * time.Duration(s.slow))
	}
}

// carryOut reports whether messages have arrived.
func (s *stream) carryOut() (arrived bool) {
	for _, out := range s.machine.Outputs() {
		switch out := out.(type) {
		case *multicast.Send:
			d := link.Datagram{Content: out.Datagram}
			if out.Session > 0 {
				d.To = s.neighbours[out.Session-1].statuses
			}
			s.out = append(s.out, d)
		case *multicast.Tell:
			m := out.Message.Append(make([]byte, 2))
			binary.BigEndian.PutUint16(m, uint16(len(m)-2))
			_, _ = s.neighbours[out.Session-1].conn.Write(m) // else that peer has ended
		case *multicast.Arrived:
			s.note(out.Readings[0])
			s.taken, arrived = multicast.Taken{Session: out.Session, Stream: out.Stream, Number: out.Number}, true
		}
	}
	if len(s.out) > 0 {
		s.sockets.Send(s.out)
		s.out = s.out[:0]
	}
	return arrived
}

// sender returns what sends a message. Those that follow at once go into the machine together.
func (s *stream) sender() sendFunc {
	const together = 40 << 10 // bytes
	var put multicast.Put
	series := multicast.Series{Readings: make([][]byte, 1)}
	buffer := make([]byte, 0, together+s.bytes)
	return func(message []byte, more bool) {
		s.mu.Lock()
		series.Readings[0], series.Sections = message[:s.reading], series.Sections[:0]
		for session := range uint64(s.members) {
			if rank, member := s.machine.Rank(session + 1); member {
				series.Sections = append(series.Sections, multicast.Section{Rank: rank, Pair: s.machine.Number(session + 1)})
			}
		}
		slices.SortFunc(series.Sections, func(a, b multicast.Section) int { return cmp.Compare(a.Rank, b.Rank) })
		from := len(buffer)
		buffer = series.Append(buffer)
		put.Series = append(put.Series, buffer[from:])
		if !more || len(buffer) >= together {
			s.step(&put)
			put.Series, buffer = put.Series[:0], buffer[:0]
		}
		s.mu.Unlock()
		if more && len(buffer) == 0 {
			until(time.Millisecond, func() bool { return s.status().Waiting < maxWaiting })
		}
	}
}

package server

import (
	"bufio"
	"bytes"
	"fmt"

	"callboard/player"
	"callboard/player/iface"
)

// Session is a client whose bytes the caller carries, so that the caller decides when each
// message is handled and sent. It starts no goroutine, and the Server need not Run. Drivers
// must answer during Handle and must not use Client.Address.
type Session struct {
	conn   *conn
	body   bytes.Reader
	reader *bufio.Reader
}

// NewSession adds a client. The caller sends it the Banner first, and must call Close.
func (s *Server) NewSession() *Session {
	c := &conn{server: s, log: s.log, subs: map[uint32]*subscription{}, pending: map[*Call]struct{}{}}
	c.init()
	x := &Session{conn: c}
	x.reader = bufio.NewReader(&x.body)
	return x
}

// Banner returns the first bytes that a client expects.
func (s *Server) Banner() []byte { return bytes.Clone(s.banner[:]) }

// Receive handles a message of the client. The error says why the server itself refused it.
func (x *Session) Receive(m player.Message) error {
	s := x.conn.server
	counters := &s.counters
	devices, messages, bodies := counters.unknownDevice.Load(), counters.unknownMessage.Load(), counters.undecodable.Load()
	x.body.Reset(m.Body)
	x.reader.Reset(&x.body)
	var open iface.DeviceReq
	switch err := x.conn.dispatch(m.Header, x.reader); {
	case err != nil:
		return fmt.Errorf("%s: %w", m.Header, err)
	case counters.unknownDevice.Load() != devices:
		return fmt.Errorf("%s: the port has no such device", m.Header)
	case counters.unknownMessage.Load() != messages:
		return fmt.Errorf("%s: unknown message", m.Header)
	case counters.undecodable.Load() != bodies:
		return fmt.Errorf("%s: its body cannot be decoded", m.Header)
	case m.Interf == player.InterfacePlayer && m.Subtype == player.PlayerDev && iface.Decode(m.Body, &open) == nil && s.device(open.Addr) == nil:
		return fmt.Errorf("opening %s: the port has no such device", player.Addr{Interf: open.Addr.Interf, Index: open.Addr.Index})
	}
	return nil
}

// AppendDue appends the messages that are due for the client, and removes them from its queue.
func (x *Session) AppendDue(b []byte) []byte {
	c := x.conn
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.q.due() {
		c.batch = c.q.take(c.batch[:0], chunk, true)
		for _, m := range c.batch {
			b = append(b, m.raw...)
			m.release()
		}
		clear(c.batch)
	}
	c.measure()
	return b
}

// Waiting reports whether the client has asked for a PULL round, and no reading is there for it.
func (x *Session) Waiting() bool {
	c := x.conn
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.q.pull && c.q.requested && !c.q.delivered && c.q.live == 0
}

// Pushed reports whether the client is in PUSH mode.
func (x *Session) Pushed() bool { return !x.conn.q.pull }

// Opened reports whether the client has any device open.
func (x *Session) Opened() bool { return len(x.conn.subs) > 0 }

// Close closes the client's devices and drops its queue.
func (x *Session) Close() {
	x.conn.leave()
	x.conn.finish()
}

package lockstep

import (
	"encoding/binary"
	"math"
	"net"
	"time"

	"github.com/gorilla/websocket"

	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// client is one connection of the controller. It collects outgoing frames, so that a
// whole step takes one write.
type client struct {
	conn    net.Conn
	cbor    bool
	timeout time.Duration

	key           subscribe.Key // 0 before hello
	subscriptions []*subscribe.Subscription
	seq           uint64

	frames        []byte
	payload, text []byte // scratch space
}

func (c *client) send(m any) { c.sendJSON(protocol.AppendMessage(nil, m)) }

func (c *client) sendJSON(text []byte) {
	if c.cbor {
		text = protocol.AppendCBOR(nil, text)
	}
	c.frame(text)
}

func (c *client) notify(n *protocol.Notify) {
	c.seq++
	n.Source, n.Seq = source, c.seq
	if c.cbor {
		c.payload, c.text = protocol.AppendNotifyCBOR(c.payload[:0], n, c.text)
	} else {
		c.payload = protocol.AppendNotify(c.payload[:0], n)
	}
	c.frame(c.payload)
}

// refuse sends an error message, unless err is nil.
func (c *client) refuse(id string, err error) {
	if err != nil {
		p := protocol.ProblemOf(err)
		c.send(&protocol.Error{ID: id, Code: p.Code, Message: p.Message, Position: p.Position})
	}
}

func (c *client) reply(id, key string, result any, err error) {
	r := &protocol.Reply{ID: id, Key: key, OK: err == nil, Result: result}
	if err != nil {
		p := protocol.ProblemOf(err)
		r.Error = &protocol.ErrorInfo{Code: p.Code, Message: p.Message}
	}
	c.send(r)
}

// frame appends an unfragmented WebSocket message.
func (c *client) frame(payload []byte) {
	const final = 0x80
	first := byte(final | websocket.TextMessage)
	if c.cbor {
		first = final | websocket.BinaryMessage
	}
	switch n := len(payload); {
	case n < 126:
		c.frames = append(c.frames, first, byte(n))
	case n <= math.MaxUint16:
		c.frames = binary.BigEndian.AppendUint16(append(c.frames, first, 126), uint16(n))
	default:
		c.frames = binary.BigEndian.AppendUint64(append(c.frames, first, 127), uint64(n))
	}
	c.frames = append(c.frames, payload...)
}

// flush writes the collected frames. A failure closes the connection, which its reader reports.
func (c *client) flush() {
	if len(c.frames) == 0 {
		return
	}
	_ = c.conn.SetWriteDeadline(time.Now().Add(c.timeout))
	if _, err := c.conn.Write(c.frames); err != nil {
		_ = c.conn.Close()
	}
	c.frames = c.frames[:0]
}

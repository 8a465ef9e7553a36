package callboard

import (
	"crypto/rand"
	"crypto/subtle"
	"encoding/binary"
	"io"
	"sync"
	"time"

	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

// longMessage is the size from which a message is framed here, in bytes. The WebSocket
// library would copy it, and then mask it eight bytes at a time.
const longMessage = 4 << 10

// maxFrame is the payload of a frame, in bytes; a larger message takes several.
const maxFrame = 128 << 10

// framer makes a client's frames (RFC 6455, 5.2).
type framer struct {
	frame [14 + maxFrame]byte
	mask  [1 << 10]byte // the masking key, again and again
}

var framers = sync.Pool{New: func() any { return new(framer) }}

// writeFrames writes a message, each of its frames with one Write: a control frame may come
// between two.
func writeFrames(w io.Writer, kind int, message []byte) error {
	f := framers.Get().(*framer)
	defer framers.Put(f)
	const final, continuation = 0x80, 0
	for opcode := byte(kind); ; opcode = continuation {
		if len(message) <= maxFrame {
			_, err := w.Write(f.encode(final|opcode, message))
			return err
		}
		if _, err := w.Write(f.encode(opcode, message[:maxFrame])); err != nil {
			return err
		}
		message = message[maxFrame:]
	}
}

// encode returns a frame, which is valid until the next.
func (f *framer) encode(first byte, payload []byte) []byte {
	const masked = 0x80
	b := append(f.frame[:0], first)
	switch n := len(payload); {
	case n < 126:
		b = append(b, masked|byte(n))
	case n < 1<<16:
		b = binary.BigEndian.AppendUint16(append(b, masked|126), uint16(n))
	default:
		b = binary.BigEndian.AppendUint64(append(b, masked|127), uint64(n))
	}
	rand.Read(f.mask[:4])
	for n := 4; n < len(f.mask); n *= 2 {
		copy(f.mask[n:], f.mask[:n])
	}
	for b = append(b, f.mask[:4]...); len(payload) > 0; {
		n := subtle.XORBytes(b[len(b):cap(b)], payload, f.mask[:])
		b, payload = b[:len(b)+n], payload[n:]
	}
	return b
}

// writeMessage writes one message.
func (n *connection) writeMessage(text []byte) error {
	if n.kind == websocket.BinaryMessage {
		text = protocol.AppendCBOR(nil, text)
	}
	if len(text) < longMessage || n.compresses {
		return n.socket.WriteMessage(n.kind, text)
	}
	conn := n.socket.NetConn()
	if err := conn.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	return writeFrames(conn, n.kind, text)
}

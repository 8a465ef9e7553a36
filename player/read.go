package player

import (
	"bytes"
	"errors"
	"fmt"
	"io"
)

// ErrTooLarge is in the error of ReadMessage if a header announces more than the limit.
var ErrTooLarge = errors.New("player: the message is too large")

// ReadMessage reads one message, whose body may have up to limit bytes, and at most MaxBody.
func ReadMessage(from io.Reader, limit uint32) (Message, error) {
	var head [HeaderSize]byte
	if _, err := io.ReadFull(from, head[:]); err != nil {
		return Message{}, err
	}
	h, err := ParseHeader(head[:]) // only the size can be wrong
	if err != nil || h.Size > limit {
		return Message{}, fmt.Errorf("%w: %s has %d bytes; expected at most %d", ErrTooLarge, h, h.Size, min(limit, MaxBody))
	}
	var body bytes.Buffer // grows with what arrives, not with what is announced
	if _, err := io.CopyN(&body, from, int64(h.Size)); err != nil {
		return Message{}, err
	}
	return Message{h, body.Bytes()}, nil
}

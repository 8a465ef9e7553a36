package push

import "errors"

// frameCheck follows the frame headers that a client sends, and finds the protocol errors
// that the WebSocket library lets pass (RFC 6455, 5.5.1; RFC 7692, 6.1).
type frameCheck struct {
	err    error
	skip   uint64 // bytes until the next header; while extra > 0, the length so far
	first  byte   // of the current header
	second bool   // the header's second byte is next
	extra  uint8  // bytes of the extended length still to come
}

// maskSize is the size of a masking key. The library rejects frames without one.
const maskSize = 4

// scan takes the next bytes of the connection. It returns how many of them precede the
// first error, so that earlier messages are still served.
func (c *frameCheck) scan(b []byte) (n int, err error) {
	for n < len(b) && c.err == nil {
		switch {
		case c.extra > 0:
			c.skip = c.skip<<8 | uint64(b[n])
			if c.extra--; c.extra == 0 {
				c.skip += maskSize
			}
			n++
		case c.skip > 0:
			step := min(c.skip, uint64(len(b)-n))
			c.skip -= step
			n += int(step)
		case !c.second:
			c.first, c.second = b[n], true
			n++
		default:
			if c.err = c.header(b[n] & 0x7f); c.err == nil {
				n++
			}
		}
	}
	return n, c.err
}

// header checks a header whose second byte has this length.
func (c *frameCheck) header(length byte) error {
	c.second = false
	switch op := c.first & 0x0f; {
	case c.first&rsv1Bit != 0 && op != opText && op != opBinary:
		return errors.New("RSV1 is set on a control or continuation frame")
	case op == opClose && length == 1:
		return errors.New("a close frame has one byte; expected none, or a status of two")
	case length == 126:
		c.extra = 2
	case length == 127:
		c.extra = 8
	default:
		c.skip = uint64(length) + maskSize
	}
	return nil
}

package rosdef

import (
	"encoding/binary"
	"fmt"
	"math/bits"
)

// cdrHeader is the size of the encapsulation header. Alignment starts after it.
const cdrHeader = 4

// xcdr2 is the encapsulation of big-endian plain XCDR2. An odd one is little-endian.
const xcdr2 = 6

// Reader reads the numbers and sequences of a serialized message in order,
// without a definition. After the first error, every result is zero.
type Reader struct {
	data  []byte
	at    int
	err   error
	align uint8 // the largest alignment: 1 in ROS 1, 8 in CDR, 4 in XCDR2
	big   bool
}

// NewReader returns a Reader at the first field. Any encoding but CDR is read as
// ROS 1.
func NewReader(data []byte, encoding string) Reader { return newReader(data, encoding == CDR) }

func newReader(data []byte, cdr bool) Reader {
	r := Reader{data: data, align: 1}
	if !cdr {
		return r
	}
	r.align = 8
	if head := r.Take(cdrHeader); head != nil {
		switch kind := binary.BigEndian.Uint16(head); kind {
		case 0, 1, xcdr2, xcdr2 + 1:
			r.setEncapsulation(head[1])
		default:
			r.Fail("the encapsulation is %#04x, expected plain CDR", kind)
		}
	}
	return r
}

func (r *Reader) setEncapsulation(kind byte) {
	r.big = kind&1 == 0
	r.align = 8
	if kind >= xcdr2 {
		r.align = 4
	}
}

// IsCDR reports whether the message is CDR, and so of ROS 2.
func (r *Reader) IsCDR() bool { return r.align > 1 }

func (r *Reader) isXCDR2() bool { return r.align == 4 }

// IsBigEndian reports the byte order of the numbers that Take and Sequence return.
func (r *Reader) IsBigEndian() bool { return r.big }

// Err returns the first error.
func (r *Reader) Err() error { return r.err }

// Fail sets the error, unless there is one.
func (r *Reader) Fail(format string, values ...any) {
	if r.err == nil {
		r.err = fmt.Errorf(format, values...)
	}
}

// Left returns the number of unread bytes.
func (r *Reader) Left() int { return max(0, len(r.data)-r.at) }

// Take returns the next n bytes, without alignment.
func (r *Reader) Take(n int) []byte {
	start := r.at
	if !r.advance(int64(n)) {
		return nil
	}
	return r.data[start:r.at]
}

func (r *Reader) advance(n int64) bool {
	if r.err != nil || n > int64(len(r.data)-r.at) {
		r.failShort(n)
		return false
	}
	r.at += int(n)
	return true
}

func (r *Reader) failShort(n int64) {
	if r.err == nil {
		r.Fail("the message has %d bytes, expected at least %d", len(r.data), int64(r.at)+n)
	}
}

func (r *Reader) pad(size int) { r.at += (cdrHeader - r.at) & (min(size, int(r.align)) - 1) }

// Uint reads an unsigned integer of 1, 2, 4 or 8 bytes.
func (r *Reader) Uint(size int) uint64 {
	r.pad(size)
	if r.err != nil || size > len(r.data)-r.at {
		r.failShort(int64(size))
		return 0
	}
	b := r.data[r.at:]
	r.at += size
	var v uint64
	switch size {
	case 1:
		v = uint64(b[0])
	case 2:
		v = uint64(binary.LittleEndian.Uint16(b))
	case 4:
		v = uint64(binary.LittleEndian.Uint32(b))
	case 8:
		v = binary.LittleEndian.Uint64(b)
	}
	if r.big {
		return bits.ReverseBytes64(v) >> (64 - 8*size)
	}
	return v
}

// Count reads the length of a sequence whose elements have at least size bytes.
func (r *Reader) Count(size int) int {
	n := r.Uint(4)
	if n*uint64(size) > uint64(r.Left()) {
		r.Fail("the sequence at byte %d has %d elements, but only %d bytes follow", r.at-4, n, r.Left())
		return 0
	}
	return int(n)
}

// Sequence returns the bytes of a string, or of a sequence of numbers that have
// size bytes each, at most 4.
func (r *Reader) Sequence(size int) []byte { return r.Take(size * r.Count(size)) }

// AtEnd reports whether the whole message was read without an error. A CDR
// message may be padded to a multiple of 4 bytes.
func (r *Reader) AtEnd() bool {
	padded := r.IsCDR() && r.Left() < 4 && len(r.data)%4 == 0
	return r.err == nil && (r.Left() == 0 || padded)
}

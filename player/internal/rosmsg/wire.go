// Package rosmsg converts the messages of a ROS bag to Player readings. A Layout
// assigns topics to robots and devices, and a Converter decodes their messages,
// with mounts and corrections from tf. The package does no I/O.
package rosmsg

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
	"slices"
)

const maxFrameName = 1024 // bytes

// wire reads the fields of a ROS 1 or CDR message. After the first error, every
// field is zero.
type wire struct {
	data     []byte
	at       int
	cdr, big bool
	align    int // the largest alignment
	err      error
}

// cdrHeader is the size of the encapsulation header. Alignment starts after it.
const cdrHeader = 4

func newWire(data []byte, encoding string) wire {
	w := wire{data: data, cdr: encoding == "cdr", align: 1}
	if !w.cdr {
		return w
	}
	if head := w.take(cdrHeader); head != nil {
		switch kind := binary.BigEndian.Uint16(head); kind {
		case 0, 1:
			w.big, w.align = kind == 0, 8
		case 6, 7: // XCDR 2
			w.big, w.align = kind == 6, 4
		default:
			w.fail("the encapsulation is %#04x, expected plain CDR", kind)
		}
	}
	return w
}

func (w *wire) fail(format string, values ...any) {
	if w.err == nil {
		w.err = fmt.Errorf(format, values...)
	}
}

func (w *wire) take(n int) []byte {
	if w.err == nil && n > len(w.data)-w.at {
		w.fail("the message has %d bytes, expected at least %d", len(w.data), w.at+n)
	}
	if w.err != nil {
		return nil
	}
	w.at += n
	return w.data[w.at-n : w.at]
}

// uint reads an unsigned integer of 1, 2, 4 or 8 bytes.
func (w *wire) uint(size int) uint64 {
	w.at += (cdrHeader - w.at) & (min(size, w.align) - 1)
	var v uint64
	switch b := w.take(size); len(b) {
	case 1:
		v = uint64(b[0])
	case 2:
		v = uint64(binary.LittleEndian.Uint16(b))
	case 4:
		v = uint64(binary.LittleEndian.Uint32(b))
	case 8:
		v = binary.LittleEndian.Uint64(b)
	}
	if w.big {
		return bits.ReverseBytes64(v) >> (64 - 8*size)
	}
	return v
}

func (w *wire) float32() float32 { return math.Float32frombits(uint32(w.uint(4))) }
func (w *wire) float64() float64 { return math.Float64frombits(w.uint(8)) }
func (w *wire) vector() vector   { return vector{w.float64(), w.float64(), w.float64()} }

func (w *wire) quaternion() quaternion { return quaternion{w.vector(), w.float64()} }

// transform reads a Pose or a Transform.
func (w *wire) transform() transform { return transform{w.vector(), w.quaternion().normalized()} }

// count reads the length of a sequence whose elements have at least size bytes.
func (w *wire) count(size int) int {
	n := w.uint(4)
	if left := len(w.data) - w.at; w.err == nil && n > uint64(left/size) {
		w.fail("the sequence at byte %d has %d elements, but only %d bytes follow", w.at-4, n, left)
		return 0
	}
	return int(n)
}

// sequence returns the bytes of a string, or of a sequence of small numbers.
func (w *wire) sequence(size int) []byte { return w.take(size * w.count(size)) }

// floats returns the bytes of a sequence of float32, in little-endian order.
func (w *wire) floats() []byte {
	b := w.sequence(4)
	if w.big {
		b = bytes.Clone(b)
		for number := range slices.Chunk(b, 4) {
			slices.Reverse(number)
		}
	}
	return b
}

// element returns number i of the result of floats.
func element(floats []byte, i int) float32 {
	return math.Float32frombits(binary.LittleEndian.Uint32(floats[4*i : 4*i+4 : 4*i+4]))
}

// frame reads a frame name. Like tf2, it ignores a leading slash.
func (w *wire) frame() []byte {
	name := w.sequence(1)
	if len(name) > maxFrameName {
		w.fail("a frame name has %d bytes, expected at most %d", len(name), maxFrameName)
		return nil
	}
	return bytes.TrimPrefix(bytes.TrimSuffix(name, []byte{0}), []byte{'/'})
}

// header reads a std_msgs/Header. The stamp is in ns.
func (w *wire) header() (stamp int64, frame []byte) {
	seconds := int64(int32(w.uint(4)))
	if !w.cdr { // that was seq
		seconds = int64(w.uint(4))
	}
	return seconds*1e9 + int64(w.uint(4)), w.frame()
}

// Package toplayer converts the messages of a ROS bag to Player readings. A Layout
// assigns topics to robots and devices, and a Converter decodes their messages,
// with mounts and corrections from tf. The package does no I/O.
package toplayer

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"callboard/internal/rosdef"
)

const maxFrameName = 1024 // bytes

// wire reads the fields of a ROS 1 or CDR message. After the first error, every
// field is zero.
type wire struct{ rosdef.Reader }

func newWire(data []byte, encoding string) wire { return wire{rosdef.NewReader(data, encoding)} }

func (w *wire) float32() float32 { return math.Float32frombits(uint32(w.Uint(4))) }
func (w *wire) float64() float64 { return math.Float64frombits(w.Uint(8)) }
func (w *wire) vector() vector   { return vector{w.float64(), w.float64(), w.float64()} }

func (w *wire) quaternion() quaternion { return quaternion{w.vector(), w.float64()} }

// skipFloat64s skips n numbers, at least one.
func (w *wire) skipFloat64s(n int) {
	w.Uint(8) // aligns them
	w.Take(8 * (n - 1))
}

// transform reads a Pose or a Transform.
func (w *wire) transform() transform { return transform{w.vector(), w.quaternion().normalized()} }

// floats returns the bytes of a sequence of float32, in little-endian order.
func (w *wire) floats() []byte {
	b := w.Sequence(4)
	if w.IsBigEndian() {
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
	name := w.Sequence(1)
	if len(name) > maxFrameName {
		w.Fail("a frame name has %d bytes, expected at most %d", len(name), maxFrameName)
		return nil
	}
	return bytes.TrimPrefix(bytes.TrimSuffix(name, []byte{0}), []byte{'/'})
}

// header reads a std_msgs/Header. The stamp is in ns.
func (w *wire) header() (stamp int64, frame []byte) {
	seconds := int64(int32(w.Uint(4)))
	if !w.IsCDR() { // that was seq
		seconds = int64(w.Uint(4))
	}
	return seconds*1e9 + int64(w.Uint(4)), w.frame()
}

// decodeFloats converts the result of floats.
func decodeFloats(to []float32, floats []byte) {
	for i := 0; i < len(to) && len(floats) >= 4; i++ {
		to[i] = math.Float32frombits(binary.LittleEndian.Uint32(floats))
		floats = floats[4:]
	}
}

package roslivetest

import (
	"encoding/binary"
	"math"
)

// writer encodes a ROS 1 or CDR message.
type writer struct {
	data []byte
	cdr  bool
}

func (b *Bridge) newWriter() *writer {
	if b.config.ROS2 {
		return &writer{data: []byte{0, 1, 0, 0}, cdr: true}
	}
	return &writer{}
}

func (w *writer) align(size int) {
	for w.cdr && (len(w.data)-4)%size != 0 {
		w.data = append(w.data, 0)
	}
}

func (w *writer) uint32(v uint32) {
	w.align(4)
	w.data = binary.LittleEndian.AppendUint32(w.data, v)
}

func (w *writer) float32s(values ...float32) {
	for _, v := range values {
		w.uint32(math.Float32bits(v))
	}
}

func (w *writer) float64s(values ...float64) {
	w.align(8)
	for _, v := range values {
		w.data = binary.LittleEndian.AppendUint64(w.data, math.Float64bits(v))
	}
}

func (w *writer) text(s string) {
	if w.cdr {
		s += "\x00"
	}
	w.uint32(uint32(len(s)))
	w.data = append(w.data, s...)
}

func (w *writer) header(stamp int64, frame string) {
	if !w.cdr {
		w.uint32(0) // seq
	}
	w.uint32(uint32(stamp / 1e9))
	w.uint32(uint32(stamp % 1e9))
	w.text(frame)
}

// Pose is a planar pose in m and rad.
type Pose struct{ X, Y, Yaw float64 }

func (w *writer) pose(p Pose) { w.float64s(p.X, p.Y, 0, 0, 0, math.Sin(p.Yaw/2), math.Cos(p.Yaw/2)) }

// Scan encodes a LaserScan of 180 degrees and 10 m. Stamps are in ns.
func (b *Bridge) Scan(stamp int64, frame string, ranges ...float32) []byte {
	w := b.newWriter()
	w.header(stamp, frame)
	w.float32s(-math.Pi/2, math.Pi/2, math.Pi/float32(max(1, len(ranges)-1)), 0, 0, 0, 10)
	w.uint32(uint32(len(ranges)))
	w.float32s(ranges...)
	w.uint32(0) // intensities
	return w.data
}

// Range encodes a Range of a sonar that measures up to 5 m.
func (b *Bridge) Range(stamp int64, frame string, distance float32) []byte {
	w := b.newWriter()
	w.header(stamp, frame)
	w.data = append(w.data, 0) // ultrasound
	w.float32s(0.5, 0.02, 5, distance)
	return w.data
}

// Odometry encodes an Odometry message, with velocities in m/s and rad/s.
func (b *Bridge) Odometry(stamp int64, frame, child string, at Pose, forward, turn float64) []byte {
	var covariance [36]float64
	w := b.newWriter()
	w.header(stamp, frame)
	w.text(child)
	w.pose(at)
	w.float64s(covariance[:]...)
	w.float64s(forward, 0, 0, 0, 0, turn)
	w.float64s(covariance[:]...)
	return w.data
}

// Transform encodes a TFMessage with one transform.
func (b *Bridge) Transform(stamp int64, parent, child string, at Pose) []byte {
	w := b.newWriter()
	w.uint32(1)
	w.header(stamp, parent)
	w.text(child)
	w.pose(at)
	return w.data
}

// PoseStamped encodes a PoseStamped.
func (b *Bridge) PoseStamped(stamp int64, frame string, at Pose) []byte {
	w := b.newWriter()
	w.header(stamp, frame)
	w.pose(at)
	return w.data
}

// Twist encodes a Twist.
func (b *Bridge) Twist(forward, turn float64) []byte {
	w := b.newWriter()
	w.float64s(forward, 0, 0, 0, 0, turn)
	return w.data
}

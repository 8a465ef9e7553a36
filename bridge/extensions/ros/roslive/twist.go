package roslive

import (
	"encoding/binary"
	"math"
	"strings"

	"callboard/internal/rosdef"
	"callboard/player/iface"
)

// The types of velocity topics, as output_type names them.
const (
	twistPlain   = "Twist"
	twistStamped = "TwistStamped"
)

// twistTypeOf returns twistPlain or twistStamped for such a channel, or else its whole type name.
func twistTypeOf(c *Channel) string {
	for _, name := range []string{twistPlain, twistStamped} {
		if strings.Replace(c.SchemaName, "/msg/", "/", 1) == "geometry_msgs/"+name {
			return name
		}
	}
	return c.SchemaName
}

func isTwistType(name string) bool { return name == twistPlain || name == twistStamped }

// appendTwist encodes a velocity. The stamp is in ns, and only a TwistStamped has it.
func appendTwist(data []byte, encoding, twistType string, stamp int64, v iface.Pose2D) []byte {
	cdr := encoding == rosdef.CDR
	if cdr {
		data = append(data, 0, 1, 0, 0) // little-endian
	}
	if twistType == twistStamped {
		if !cdr {
			data = binary.LittleEndian.AppendUint32(data, 0) // seq
		}
		data = binary.LittleEndian.AppendUint32(data, uint32(stamp/1e9))
		data = binary.LittleEndian.AppendUint32(data, uint32(stamp%1e9))
		if cdr {
			data = append(data, 1, 0, 0, 0, 0, 0, 0, 0) // an empty frame name, its terminator and padding
		} else {
			data = append(data, 0, 0, 0, 0)
		}
	}
	for _, component := range [...]float64{v.Px, v.Py, 0, 0, 0, v.Pa} {
		data = binary.LittleEndian.AppendUint64(data, math.Float64bits(component))
	}
	return data
}

// readStamp reads a std_msgs/Header, and returns its stamp in ns.
func readStamp(r *rosdef.Reader) int64 {
	if !r.IsCDR() {
		r.Uint(4) // seq
	}
	seconds := int64(r.Uint(4))
	nanoseconds := int64(r.Uint(4))
	r.Sequence(1)
	return seconds*1e9 + nanoseconds
}

func readFloats(r *rosdef.Reader, into []float64) {
	for i := range into {
		into[i] = math.Float64frombits(r.Uint(8))
	}
}

// twistMessage is a Twist or TwistStamped.
type twistMessage struct {
	stamp    int64 // ns; 0: it has none
	velocity iface.Pose2D
	planar   bool // it has no other components
}

func decodeTwist(data []byte, encoding, twistType string) (m twistMessage, err error) {
	r := rosdef.NewReader(data, encoding)
	if twistType == twistStamped {
		m.stamp = readStamp(&r)
	}
	var twist [6]float64
	readFloats(&r, twist[:])
	if !r.AtEnd() {
		r.Fail("the message has %d bytes more than a %s", r.Left(), twistType)
	}
	m.planar = twist[2] == 0 && twist[3] == 0 && twist[4] == 0
	m.velocity = iface.Pose2D{Px: twist[0], Py: twist[1], Pa: twist[5]}
	return m, r.Err()
}

// decodeOdometry decodes a nav_msgs/Odometry.
func decodeOdometry(data []byte, encoding string) (s motionSample, err error) {
	const covariance = 36 * 8
	r := rosdef.NewReader(data, encoding)
	s.stamp = readStamp(&r)
	r.Sequence(1) // child_frame_id
	var pose [7]float64
	readFloats(&r, pose[:])
	r.Take(covariance)
	var twist [6]float64
	readFloats(&r, twist[:])
	r.Take(covariance)
	q := pose[3:]
	yaw := math.Atan2(2*(q[3]*q[2]+q[0]*q[1]), q[3]*q[3]+q[0]*q[0]-q[1]*q[1]-q[2]*q[2])
	s.pose = iface.Pose2D{Px: pose[0], Py: pose[1], Pa: yaw}
	s.velocity = iface.Pose2D{Px: twist[0], Py: twist[1], Pa: twist[5]}
	return s, r.Err()
}

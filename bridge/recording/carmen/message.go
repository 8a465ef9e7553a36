package carmen

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"

	"callboard/player"
)

// Odometry is the tag of odometry lines.
const Odometry = "ODOM"

// laserTags are the tags of scans, in the order in which lasers are numbered.
var laserTags = []string{
	"ROBOTLASER1", "FLASER", "ROBOTLASER0", "ROBOTLASER", "ROBOTLASER2", "RLASER", "ROBOTLASER3", "ROBOTLASER4", "ROBOTLASER5",
	"RAWLASER1", "RAWLASER0", "RAWLASER", "RAWLASER2", "RAWLASER3", "RAWLASER4", "RAWLASER5",
}

// trailer counts the fields ipc_timestamp, ipc_hostname and logger_timestamp.
const trailer = 3

// Message is a position, or a scan if Scan is set.
type Message struct {
	Tag    string // of the line that it came from
	Line   int
	Offset int64   // of the line, in bytes
	Time   float64 // s

	Robot       player.Transform // in the odometry frame
	Speed, Turn float64          // m/s, rad/s
	Corrected   bool             // Correction applies to this position
	Correction  player.Transform // the odometry frame in the world frame
	Scan        *Scan

	sent    float64 // s, ipc_timestamp
	logged  float64 // s, logger_timestamp
	stamped bool    // the line has a trailer
}

// Scan is a laser scan.
type Scan struct {
	Start, Step float64   // rad
	MaxRange    float64   // m
	Ranges      []float32 // m
	Remissions  []float32

	pose  player.Transform // of the laser; mapping programs correct it
	posed bool
}

// legacy reports whether lines with this tag omit the scan's angles and limit.
func legacy(tag string) bool { return tag == "FLASER" || tag == "RLASER" }

// fields consumes the fields of a line, and keeps the first error.
type fields struct {
	rest  [][]byte
	fault string
	at    []byte // the field that caused fault, if any
}

func (f *fields) fail(at []byte, format string, values ...any) {
	if f.fault == "" {
		f.fault, f.at = fmt.Sprintf(format, values...), at
	}
	f.rest = nil
}

func (f *fields) take(name string) (field []byte) {
	if len(f.rest) == 0 {
		f.fail(nil, "the line ends before its %s", name)
		return nil
	}
	field, f.rest = f.rest[0], f.rest[1:]
	return field
}

// parseFloat also accepts the decimal comma that C programs print in some locales.
func parseFloat(field []byte) (float64, bool) {
	v, err := strconv.ParseFloat(string(field), 64)
	if err != nil {
		if string(field) == "-nan" {
			return math.NaN(), true
		}
		v, err = strconv.ParseFloat(string(bytes.Replace(field, []byte(","), []byte("."), 1)), 64)
	}
	return v, err == nil
}

// bounded excludes NaN, and values that would overflow in later arithmetic.
func bounded(v float64) bool { return math.Abs(v) < 1e20 }

func (f *fields) number(name string) float64 {
	field := f.take(name)
	v, ok := parseFloat(field)
	if !ok || !bounded(v) {
		f.fail(field, "%s is %.24q, expected a finite number", name, field)
	}
	return v
}

// timestamp returns 0 for absurd values, which GMapping writes into ODOM lines.
func (f *fields) timestamp() float64 {
	field := f.take("timestamp")
	v, ok := parseFloat(field)
	if !ok {
		f.fail(field, "timestamp is %.24q, expected a number", field)
	}
	if !bounded(v) {
		return 0
	}
	return v
}

func (f *fields) pose() player.Transform {
	return player.Transform{X: f.number("x"), Y: f.number("y"), Yaw: f.number("theta")}
}

// list reads a count and that many values.
func (f *fields) list(name string) []float32 {
	field := f.take("count")
	n, err := strconv.Atoi(string(field))
	if err != nil || n < 0 || n > len(f.rest) {
		f.fail(field, "%s count is %.24q, but %d fields follow", name, field, len(f.rest))
		return nil
	}
	values := make([]float32, n)
	for i, field := range f.rest[:n] {
		v, ok := parseFloat(field)
		if !ok {
			f.fail(field, "%s is %.24q, expected a number", name, field)
			return nil
		}
		values[i] = float32(v)
	}
	f.rest = f.rest[n:]
	return values
}

// hasList reports whether a list comes next, with at least after fields behind it.
func (f *fields) hasList(after int) bool {
	if len(f.rest) == 0 {
		return false
	}
	n, err := strconv.Atoi(string(f.rest[0]))
	return err == nil && n >= 0 && n < len(f.rest)-after
}

// message parses the fields after a tag. It returns nil for unsupported tags.
func (f *fields) message(tag string) *Message {
	m := &Message{Tag: tag}
	switch {
	case tag == Odometry:
		m.Robot, m.Speed, m.Turn = f.pose(), f.number("tv"), f.number("rv")
		f.take("accel")
	case legacy(tag):
		m.Scan = &Scan{Ranges: f.list("range"), pose: f.pose(), posed: true}
		m.Robot = f.pose()
	case slices.Contains(laserTags, tag):
		f.laser(m)
	default:
		return nil
	}
	switch len(f.rest) {
	case 0:
	case trailer:
		m.sent = f.timestamp()
		f.take("host")
		m.logged, m.stamped = f.timestamp(), true
	default:
		f.fail(f.rest[0], "%d fields are left, expected ipc_timestamp, ipc_hostname and logger_timestamp", len(f.rest))
	}
	return m
}

// laser parses a RAWLASER or ROBOTLASER line up to its trailer. Early versions
// of ROBOTLASER have no remissions and no turn axis.
func (f *fields) laser(m *Message) {
	s := &Scan{posed: m.Tag[:3] != "RAW"}
	m.Scan = s
	f.take("laser_type")
	s.Start = f.number("start_angle")
	fov := f.number("field_of_view")
	s.Step, s.MaxRange = f.number("angular_resolution"), f.number("maximum_range")
	f.take("accuracy")
	f.take("remission_mode")
	if s.Ranges = f.list("range"); s.Step == 0 && len(s.Ranges) > 1 {
		s.Step = fov / float64(len(s.Ranges)-1)
	}
	const robotFields = 10 // two poses, two velocities, two safety distances
	if !s.posed || f.hasList(robotFields+trailer) {
		s.Remissions = f.list("remission")
	}
	if !s.posed {
		return
	}
	s.pose, m.Robot, m.Speed, m.Turn = f.pose(), f.pose(), f.number("tv"), f.number("rv")
	f.take("forward_safety_dist")
	f.take("side_safety_dist")
	if len(f.rest) != trailer {
		f.take("turn_axis")
	}
	if len(f.rest) == 0 { // the layouts are ambiguous without a trailer
		f.take("timestamp")
	}
}

// HasVelocity reports whether the line of a position states Speed and Turn.
func (m *Message) HasVelocity() bool { return !legacy(m.Tag) }

// Package carmen reads the text logs of the CARMEN robot toolkit in constant
// memory. ReadLayout finds the lasers and their geometry. A Reader then returns
// positions and scans, so that each scan follows the pose at which it was taken.
package carmen

import (
	"fmt"
	"io"
	"math"
	"slices"

	"callboard/internal/problem"
	"callboard/player"
)

// ScanPeriod is the time between the scans of an untimed log, in seconds.
const ScanPeriod = 0.2

const (
	window  = 12     // lines of lookahead
	astray  = 0.5    // m and rad; odometry this far from a scan's pose is not merely late
	maxLag  = 10.0   // s that odometry may be older than the previous line
	maxLead = 3600.0 // s that it may be newer, and the largest plausible step between scans

	maxDisorder = 2.0 // s between neighbouring lines on one clock
)

// Reader returns the messages of a log.
type Reader struct {
	Retimed int // ODOM lines so far whose timestamp was implausible

	layout  *Layout
	mount   player.Transform // of the primary laser
	in      *lines
	queue   []entry
	warning *problem.Problem // about the time of the previous scan

	time       float64 // s, of the previous message
	scans      int     // of the first laser
	odometry   player.Transform
	moved      float64 // s, time of odometry
	located    bool    // odometry is set
	correction player.Transform
	corrected  bool
}

type entry struct {
	*Message
	err    error
	placed bool // the scan is timed, and its position has been returned
}

// NewReader reads a log from its beginning. The name appears in problems.
func NewReader(r io.Reader, name string, l *Layout) *Reader {
	in := newLines(r, name)
	in.usesLoggerTime = l.loggerTime
	return &Reader{layout: l, mount: l.Mount(l.primary), in: in, time: l.start}
}

// Skipped counts the lines of unsupported types so far, by tag.
func (r *Reader) Skipped() map[string]int { return r.in.skipped }

// Next returns the next message, which the caller may keep, or io.EOF. Reading
// continues after a *problem.Problem.
func (r *Reader) Next() (*Message, error) {
	if p := r.warning; p != nil {
		r.warning = nil
		return nil, p
	}
	for len(r.queue) < window {
		m, err := r.in.next()
		r.queue = append(r.queue, entry{Message: m, err: err})
	}
	e := r.queue[0]
	switch {
	case e.err != nil, e.placed:
	case e.Scan == nil:
		r.timeOdometry(e.Message)
		r.move(e.Message, r.comingScan())
	default:
		r.timeScan(e.Message)
		if legacy(e.Tag) {
			r.layout.complete(e.Tag, e.Scan)
		}
		if position := r.positionOf(e.Message); position != nil {
			r.queue[0].placed = true
			r.move(position, e.Message)
			return position, nil
		}
	}
	r.queue = slices.Delete(r.queue, 0, 1)
	return e.Message, e.err
}

func (r *Reader) timeScan(m *Message) {
	l := r.layout
	first := len(l.Lasers) > 0 && m.Tag == l.Lasers[0]
	switch t := l.timestamp(m); {
	case l.Untimed:
		if first && r.scans == 0 {
			r.warn(m, fmt.Sprintf("%s; scans are placed %g s apart, so durations are estimates. For true durations, use a log with the original timestamps",
				l.lasers[m.Tag].sent.fault(), ScanPeriod))
		}
		if first {
			r.time = l.start + float64(r.scans)/(1/ScanPeriod)
		}
	case wrapped(t):
		r.warn(m, "the scan's timestamp has wrapped around to 2^32 s; the previous time is used. To override it, correct the timestamp")
	case math.Abs(t-r.time) <= maxLead:
		r.stepTo(t)
	case r.resumes():
		r.warn(m, "the scan's timestamp is more than an hour from those around it; the previous time is used. To override it, correct the timestamp")
	default:
		r.warn(m, "the time jumps by more than an hour, which affects durations. If these are separate runs, split the log at this line")
		r.stepTo(t)
	}
	if m.Time = r.time; first {
		r.scans++
	}
}

// stepTo sets the time by the log's clock. If that has started again, odometry follows it.
func (r *Reader) stepTo(t float64) {
	hasClock := r.scans > 0 || len(r.layout.Lasers) == 0
	if hasClock && r.isFarBack(t) {
		r.moved = min(r.moved, t)
	}
	r.time = t
}

// isFarBack reports whether a time is too early for a line that is merely out of order.
func (r *Reader) isFarBack(t float64) bool {
	return t < r.time-maxDisorder && (t <= r.time/2 || t <= r.layout.start+maxDisorder)
}

// stepsBackTo reports whether the clock has run back to t, the time of the ODOM line at queue[0].
// The next scan must confirm that, or in a log without scans the next line.
func (r *Reader) stepsBackTo(t float64) bool {
	if !r.isFarBack(t) {
		return false
	}
	later := r.queue[1:]
	i := slices.IndexFunc(later, func(e entry) bool { return e.err == nil && (e.Scan != nil || len(r.layout.Lasers) == 0) })
	if i < 0 {
		return false
	}
	next := r.layout.timestamp(later[i].Message)
	return r.isFarBack(next) && math.Abs(next-t) <= maxDisorder
}

// resumes reports whether a scan soon after queue[0] continues from the previous time.
func (r *Reader) resumes() bool {
	return slices.ContainsFunc(r.queue[1:], func(e entry) bool {
		return e.err == nil && e.Scan != nil && e.Tag == r.queue[0].Tag && math.Abs(r.layout.timestamp(e.Message)-r.time) <= maxLead
	})
}

func (r *Reader) warn(m *Message, text string) {
	r.warning = &problem.Problem{Place: problem.Place{File: r.in.name, Line: m.Line, Column: 1}, Warning: true, Message: text}
}

// timeOdometry replaces a timestamp that contradicts those of the scans.
func (r *Reader) timeOdometry(m *Message) {
	t := r.layout.timestamp(m)
	switch {
	case r.layout.Untimed, wrapped(t):
	case r.stepsBackTo(t):
		r.stepTo(t)
	case len(r.layout.Lasers) > 0 && (math.Abs(t-r.time) > maxLead || r.scans > 0 && (t < r.time-maxLag || t == 0 && r.time > 0)):
	default:
		r.time = t
	}
	m.Time = r.time
}

// echoed reports whether the scan at queue[i] is followed by an ODOM line with
// the same pose. GMapping writes each corrected pose after its scan.
func (r *Reader) echoed(i int) bool {
	if i+1 == len(r.queue) {
		return false
	}
	next := r.queue[i+1]
	return next.err == nil && next.Scan == nil && next.Robot == r.queue[i].Robot
}

// comingScan returns the scan whose pose the ODOM line at queue[0] supplies, or nil.
func (r *Reader) comingScan() *Message {
	for i := 1; i < len(r.queue); i++ {
		switch e := r.queue[i]; {
		case e.err != nil:
		case e.Scan == nil:
			return nil
		case e.Tag == r.layout.primary:
			if r.echoed(i) && e.Robot != r.queue[0].Robot {
				return nil
			}
			return e.Message
		}
	}
	return nil
}

// positionOf returns the position to report before the scan at queue[0], or nil
// if the latest one applies.
func (r *Reader) positionOf(scan *Message) *Message {
	switch {
	case scan.Tag != r.layout.primary:
	case r.echoed(0) && (!r.located || scan.Robot != r.odometry):
		m := r.queue[1].Message
		r.queue = slices.Delete(r.queue, 1, 2)
		if m.Time = r.layout.timestamp(m); r.layout.Untimed || math.Abs(m.Time-scan.Time) > 1 {
			m.Time = scan.Time
		}
		return m
	case !r.layout.odometry, r.located && !near(r.correction.Apply(r.odometry), r.world(scan), astray):
		m := *scan
		m.Scan = nil
		return &m
	}
	return nil
}

// world returns the robot's pose according to a scan's laser pose.
func (r *Reader) world(scan *Message) player.Transform {
	if scan.Scan.pose == scan.Robot {
		return scan.Robot
	}
	return scan.Scan.pose.Apply(r.mount.Inverse())
}

// move notes a position, and corrects it to the pose of its scan, if it has one.
func (r *Reader) move(m, scan *Message) {
	// Odometry can lag the scans by more than jitter, which would look like a clock reset.
	if r.located && m.Tag == Odometry && m.Time < r.moved && m.Time > r.moved-maxLag {
		m.Time = r.moved
	}
	if m.Tag == Odometry && !r.layout.Untimed && m.Time != r.layout.timestamp(m) {
		r.Retimed++
	}
	r.odometry, r.moved, r.located = m.Robot, m.Time, true
	if scan != nil {
		world := r.world(scan)
		r.corrected = r.corrected || !near(world, scan.Robot, rounding) || !near(world, m.Robot, astray)
		if r.corrected {
			r.correction = player.Correction(world, m.Robot)
		}
	}
	m.Corrected, m.Correction = r.corrected, r.correction
}

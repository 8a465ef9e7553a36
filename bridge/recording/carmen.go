package recording

import (
	"errors"
	"fmt"
	"io"

	"callboard/bridge/recording/carmen"
	"callboard/internal/charset"
	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/iface"
)

// CARMEN is a log of the CARMEN toolkit: plain or compressed.
const CARMEN Format = "carmen"

// The only robot of a CARMEN log.
const (
	carmenRobot    = "robot"
	carmenPort     = 6665
	carmenMinRange = 1e-6 // m; a range of zero is an error code
)

// carmenSource turns the messages of a CARMEN log into records.
type carmenSource struct {
	tracker
	name    string
	options Options
	layout  *carmen.Layout
	in      *carmen.Reader
	byTag   map[string]*player.Device // the position device is under carmen.Odometry
	lasers  uint16
	counts  map[[2]string]int // readings by the tags of their line and device
	values  int               // ranges and remissions so far
	out     Record
}

func (f *File) readLayout() (*carmen.Layout, error) {
	in, err := f.stream()
	if err != nil {
		return nil, err
	}
	return carmen.ReadLayout(charset.NewReader(in)), nil
}

// IsUntimed reports whether the file has no usable timestamps, so that its reader invents them.
func (f *File) IsUntimed() bool {
	if f.layout == nil {
		return false
	}
	layout, err := f.layout()
	return err == nil && layout.Untimed // a Reader reports the error
}

func newCARMENSource(f *File, raw io.Reader, o Options) (*carmenSource, error) {
	layout, err := f.layout()
	if err != nil {
		return nil, err
	}
	in, err := f.unpack(raw)
	if err != nil {
		return nil, err
	}
	s := &carmenSource{
		name: f.name, options: o, layout: layout, in: carmen.NewReader(charset.NewReader(in), f.name, layout),
		byTag: map[string]*player.Device{}, counts: map[[2]string]int{},
	}
	up := Record{Kind: Up, Robot: carmenRobot}
	if layout.Position {
		up.Devices = append(up.Devices, s.addDevice(carmen.Odometry))
	}
	for _, tag := range layout.Lasers {
		up.Devices = append(up.Devices, s.addDevice(tag))
	}
	s.pending = append(s.pending, up)
	return s, nil
}

func (s *carmenSource) addDevice(tag string) *player.Device {
	d := &player.Device{Addr: player.Addr{Robot: carmenPort}, Robot: carmenRobot, Driver: "carmen", Geometry: &player.Geometry{}}
	if tag == carmen.Odometry {
		d.Interf, d.Geometry.Size = player.InterfacePosition2D, s.layout.Size()
		d.Annotation.Unreported = player.UnreportedStall
	} else {
		at := s.layout.Mount(tag)
		d.Interf, d.Index, d.Geometry.Pose = player.InterfaceLaser, s.lasers, player.Pose{X: at.X, Y: at.Y, Yaw: at.Yaw}
		d.Annotation = player.Annotation{HasMinRange: true, MinRange: carmenMinRange}
		s.lasers++
	}
	s.byTag[tag] = d
	return d
}

func (s *carmenSource) next() (*Record, error) {
	if s.take(&s.out) {
		return &s.out, nil
	}
	m, err := s.in.Next()
	if err != nil {
		if err != io.EOF && !errors.As(err, new(*problem.Problem)) {
			err = fmt.Errorf("run: reading %s after line %d: %w", s.name, s.out.Line, err)
		}
		return nil, err
	}
	tag, subtype := carmen.Odometry, iface.DataPosition2DState
	if m.Scan != nil {
		tag, subtype = m.Tag, iface.DataLaserScan
		s.values += len(m.Scan.Ranges) + len(m.Scan.Remissions)
	}
	s.counts[[2]string{m.Tag, tag}]++
	d, known := s.byTag[tag]
	if !known {
		d = s.addDevice(tag)
	}
	if m.Corrected && m.Correction != d.Annotation.Correction {
		moved := *d
		moved.Annotation.Source, moved.Annotation.Correction = player.SourceLocalize, m.Correction
		d, s.byTag[tag], known = &moved, &moved, false
	}
	if omitted := d.Annotation.Unreported&player.UnreportedVelocity != 0; m.Scan == nil && omitted == m.HasVelocity() {
		d = new(*d)
		d.Annotation.Unreported ^= player.UnreportedVelocity
		s.byTag[tag] = d
		known = false
	}
	s.out = Record{Kind: Data, Robot: carmenRobot, Device: d, Line: m.Line, Offset: m.Offset,
		Header: player.Header{Addr: d.Addr, Type: player.Data, Subtype: subtype, Timestamp: m.Time}}
	if s.options.Want(d, subtype) {
		s.out.Payload = carmenPayload(m)
	}
	if !known {
		s.pending = append(s.pending, s.out)
		s.out.Kind, s.out.Header, s.out.Payload = Known, player.Header{}, nil
	}
	return &s.out, nil
}

func carmenPayload(m *carmen.Message) any {
	s := m.Scan
	if s == nil {
		return &iface.Position2DData{Pos: iface.Pose2D{Px: m.Robot.X, Py: m.Robot.Y, Pa: m.Robot.Yaw}, Vel: iface.Pose2D{Px: m.Speed, Pa: m.Turn}}
	}
	out := &iface.LaserData{
		MinAngle: float32(s.Start), MaxAngle: float32(s.Start + s.Step*float64(max(len(s.Ranges)-1, 0))),
		Resolution: float32(s.Step), MaxRange: float32(s.MaxRange), Ranges: s.Ranges,
	}
	for _, r := range s.Remissions {
		out.Intensity = append(out.Intensity, uint8(min(max(r, 0), 255)))
	}
	return out
}

func (s *carmenSource) close() {}

// fill puts finished records into a block: each line depends on its neighbours.
func (s *carmenSource) fill(k *Block) error {
	return k.fillRecords(s, func() int64 { return 4 * int64(s.values) })
}

// Notes describes how the lines of a CARMEN log were mapped so far, and which
// were skipped. It returns nil for other formats.
func (r *Reader) Notes() (notes []string) {
	s, ok := r.source.(*carmenSource)
	if !ok {
		return nil
	}
	for tags, n := range s.counts {
		notes = append(notes, fmt.Sprintf("%s: %d mapped to %s %s", tags[0], n, carmenRobot, s.byTag[tags[1]].Addr))
	}
	sorting.Sort(notes)
	skipped := s.in.Skipped()
	for _, tag := range sorting.Keys(skipped) {
		notes = append(notes, fmt.Sprintf("%s: %d skipped", tag, skipped[tag]))
	}
	if n := s.in.Retimed; n > 0 {
		notes = append(notes, fmt.Sprintf("ODOM: %d with a backward or implausible timestamp, replaced by the previous time", n))
	}
	return notes
}

package stageload

import (
	"math"
	"slices"

	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

var (
	base   = player.Addr{Interf: player.InterfacePosition2D}
	ranger = player.Addr{Interf: player.InterfaceRanger}
)

// scans are the encoded bodies that all robots share.
type scans struct {
	beams                  int
	near, far, intensities []byte
}

func newScans(beams int) (s *scans, err error) {
	s = &scans{beams: beams}
	if s.near, err = encodeScan(beams, 0.5); err != nil {
		return nil, err
	}
	if s.far, err = encodeScan(beams, 5); err != nil {
		return nil, err
	}
	s.intensities, err = iface.Append(nil, &iface.RangerDataIntns{Intensities: slices.Repeat([]float64{1}, beams)})
	return s, err
}

// encodeScan encodes ranges from nearest, straight ahead, to 2 m more.
func encodeScan(beams int, nearest float64) ([]byte, error) {
	ranges := make([]float64, beams)
	for i := range ranges {
		ranges[i] = nearest + 1 + math.Sin(float64(i)/7)
	}
	ranges[beams/2] = nearest
	return iface.Append(nil, &iface.RangerDataRange{Ranges: ranges})
}

// robot is a server.Driver with the devices of a Stage model.
type robot struct {
	scans    *scans
	y        float64 // of the line on which it drives, m
	listener *tap

	// Reused, to keep the sender's allocations out of the counts.
	pose               iface.Position2DData
	poseBody, messages []byte
}

func (r *robot) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: base.Interf, Driver: "stage"}, {Interf: ranger.Interf, Driver: "stage"}}
}

func (r *robot) Attach(server.Publisher) {}
func (r *robot) Open(player.Addr) error  { return nil }
func (r *robot) Close(player.Addr)       {}

func (r *robot) Handle(c *server.Call) {
	size := iface.BBox3D{Sw: 0.38, Sl: 0.44, Sh: 0.22}
	isRanger := c.Header.Addr.Interf == ranger.Interf
	switch {
	case isRanger && c.Header.Subtype == iface.ReqRangerGetGeom:
		c.Ack(&iface.RangerGeom{Size: size, ElementPoses: []iface.Pose3D{{}}, ElementSizes: []iface.BBox3D{size}})
	case isRanger && c.Header.Subtype == iface.ReqRangerGetConfig:
		resolution := math.Pi / float64(r.scans.beams)
		c.Ack(&iface.RangerConfig{MinAngle: -math.Pi / 2, MaxAngle: math.Pi / 2, AngularRes: resolution, MaxRange: 8})
	case !isRanger && c.Header.Subtype == iface.ReqPosition2DGetGeom:
		c.Ack(&iface.Position2DGeom{Size: size})
	default:
		c.Nack(nil)
	}
}

// send writes the messages of one step, at a simulated time in s.
func (r *robot) send(now float64, isNear bool) (err error) {
	const speed = 0.05 // m/s, within the rules' limit
	r.pose = iface.Position2DData{Pos: iface.Pose2D{Px: speed * now, Py: r.y}, Vel: iface.Pose2D{Px: speed}}
	if r.poseBody, err = iface.Append(r.poseBody[:0], &r.pose); err != nil {
		return err
	}
	scan := r.scans.far
	if isNear {
		scan = r.scans.near
	}
	r.messages = r.messages[:0]
	r.appendMessage(base, iface.DataPosition2DState, now, r.poseBody)
	r.appendMessage(ranger, iface.DataRangerRange, now, scan)
	r.appendMessage(ranger, iface.DataRangerIntns, now, r.scans.intensities)
	return r.listener.write(r.messages)
}

func (r *robot) appendMessage(device player.Addr, subtype uint8, now float64, body []byte) {
	header := player.Header{Addr: device, Type: player.Data, Subtype: subtype, Timestamp: now, Size: uint32(len(body))}
	r.messages = append(header.Append(r.messages), body...)
}

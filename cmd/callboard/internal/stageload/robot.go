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

// scans are the payloads that all robots share.
type scans struct {
	near, far   iface.RangerDataRange
	intensities iface.RangerDataIntns
}

func newScans(beams int) *scans {
	s := &scans{}
	for i := range beams {
		depth := 1 + math.Sin(float64(i)/7)
		s.near.Ranges = append(s.near.Ranges, 0.5+depth)
		s.far.Ranges = append(s.far.Ranges, 5+depth)
	}
	s.near.Ranges[beams/2] = 0.5
	s.intensities.Intensities = slices.Repeat([]float64{1}, beams)
	return s
}

// robot is a server.Driver with the devices of a Stage model.
type robot struct {
	scans     *scans
	y         float64 // of the line on which it drives, m
	publisher server.Publisher
}

func (r *robot) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: base.Interf, Driver: "stage"}, {Interf: ranger.Interf, Driver: "stage"}}
}

func (r *robot) Attach(p server.Publisher) { r.publisher = p }
func (r *robot) Open(player.Addr) error    { return nil }
func (r *robot) Close(player.Addr)         {}

func (r *robot) Handle(c *server.Call) {
	size := iface.BBox3D{Sw: 0.38, Sl: 0.44, Sh: 0.22}
	isRanger := c.Header.Addr.Interf == ranger.Interf
	switch {
	case isRanger && c.Header.Subtype == iface.ReqRangerGetGeom:
		c.Ack(&iface.RangerGeom{Size: size, ElementPoses: []iface.Pose3D{{}}, ElementSizes: []iface.BBox3D{size}})
	case isRanger && c.Header.Subtype == iface.ReqRangerGetConfig:
		resolution := math.Pi / float64(len(r.scans.far.Ranges))
		c.Ack(&iface.RangerConfig{MinAngle: -math.Pi / 2, MaxAngle: math.Pi / 2, AngularRes: resolution, MaxRange: 8})
	case !isRanger && c.Header.Subtype == iface.ReqPosition2DGetGeom:
		c.Ack(&iface.Position2DGeom{Size: size})
	default:
		c.Nack(nil)
	}
}

// publish sends the messages of one step, at a simulated time in s.
func (r *robot) publish(now float64, isNear bool) {
	const speed = 0.05 // m/s, within the rules' limit
	scan := &r.scans.far
	if isNear {
		scan = &r.scans.near
	}
	pose := &iface.Position2DData{Pos: iface.Pose2D{Px: speed * now, Py: r.y}, Vel: iface.Pose2D{Px: speed}}
	r.publisher.Publish(base, iface.DataPosition2DState, now, pose)
	r.publisher.Publish(ranger, iface.DataRangerRange, now, scan)
	r.publisher.Publish(ranger, iface.DataRangerIntns, now, &r.scans.intensities)
}

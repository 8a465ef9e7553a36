package clip

import (
	"math"
	"slices"
	"sync/atomic"
	"unsafe"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/proximity"
)

// poseDriver is the driver name of the device that has another robot's poses.
const poseDriver = "clip-pose"

// sighting is the poses of one tick. The cutters of a world share it.
type sighting struct {
	poses    []proximity.Pose
	unplaced []string
	holders  atomic.Int32
}

// tick is a sighting on one robot's clock.
type tick struct {
	moment
	*sighting
	size int // bytes: this cutter's part of the memory
}

// sight returns the sighting of a frame, which has at least one pose.
func (p *Pool) sight(f *proximity.Frame) *sighting {
	s := p.latest.Load()
	if s == nil || &s.poses[0] != &f.Poses[0] {
		s = &sighting{poses: f.Poses, unplaced: f.Unplaced}
		p.latest.Store(s)
	}
	s.holders.Add(1)
	return s
}

// keepTick adds the poses of a frame. They cost as much as they would have at the previous
// tick, whose holders are all known.
func (c *Cutter) keepTick(f *proximity.Frame, at moment) {
	holders := 1
	if n := len(c.ticks); n > 0 {
		holders = int(c.ticks[n-1].holders.Load())
	}
	t := tick{at, c.config.Pool.sight(f), int(unsafe.Sizeof(tick{})) + cap(f.Poses)*int(unsafe.Sizeof(proximity.Pose{}))/holders}
	c.ticks, c.tickBytes = append(c.ticks, t), c.tickBytes+t.size
}

// others writes the poses of a clip's other robots as position readings. Their velocities are
// not known, so they are NaN.
type others struct {
	clip     *Clip
	settings map[string]config.Robot
	up       map[string]*player.Device
	unplaced map[string]bool
	ports    map[string]uint32
	port     uint32 // the latest of those
}

// portOf gives each robot a Player port of its own, because a replay serves robots by their ports.
func (o *others) portOf(robot string) uint32 {
	const firstPort = 6665
	for o.ports[robot] == 0 {
		o.port = max(o.port+1, firstPort)
		if !slices.ContainsFunc(o.clip.tape.devices, func(d *player.Device) bool { return d != nil && d.Addr.Robot == o.port }) {
			o.ports[robot] = o.port
		}
	}
	return o.ports[robot]
}

// write passes on the records of one tick.
func (o *others) write(t tick, put func(recording.Record)) {
	seen := map[string]*player.Device{}
	for _, p := range t.poses {
		if p.Robot == o.clip.Robot {
			continue
		}
		d := o.up[p.Robot]
		if d == nil {
			d = &player.Device{Addr: player.Addr{Robot: o.portOf(p.Robot), Interf: player.InterfacePosition2D}, Robot: p.Robot, World: o.clip.World, Driver: poseDriver}
			// The pose stays right if the robot's settings are applied once more.
			d.Annotation = o.settings[p.Robot].Annotate(d.Addr, player.Annotation{Source: player.SourceOrigin})
			put(recording.Record{Kind: recording.Up, Robot: p.Robot, Devices: []*player.Device{d}})
		}
		seen[p.Robot] = d
		at, unknown := d.Annotation.Correction.Inverse().Apply(player.Transform{X: p.X, Y: p.Y, Yaw: p.Yaw}), math.NaN()
		put(recording.Record{
			Kind: recording.Data, Robot: p.Robot, Device: d, Header: player.Header{Addr: d.Addr, Type: player.Data, Subtype: iface.DataPosition2DState},
			Payload: &iface.Position2DData{Pos: iface.Pose2D{Px: at.X, Py: at.Y, Pa: at.Yaw}, Vel: iface.Pose2D{Px: unknown, Py: unknown, Pa: unknown}},
		})
	}
	for _, name := range sorting.Keys(o.up) {
		if seen[name] == nil {
			put(recording.Record{Kind: recording.Down, Robot: name})
		}
	}
	for _, name := range t.unplaced {
		o.unplaced[name] = true
	}
	o.up = seen
}

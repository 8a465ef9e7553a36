package messages

import (
	"encoding/binary"
	"math"

	"callboard/player"
	"callboard/player/iface"
)

// writeScan writes a scan with the ranges that conditions see. An invalid range
// becomes range_max, which means "no echo" as in stage_ros. NaN would be null in
// JSON, which JavaScript compares as 0.
func writeScan(e *Encoder, r *Reading) bool {
	from, to, least, most, ok := r.scan()
	if !ok {
		return false
	}
	beams := len(r.ranges)
	var slots []int
	if p := payloadOf[iface.LaserDataScanangle](r); p != nil && len(p.Ranges) == beams {
		from, to, slots = p.EvenBeams(player.RangeLimits{Min: least, Max: most})
		r.ranges = spread(r.ranges, slots, most+1) // clients discard ranges above range_max
	}
	step, written := 0.0, len(r.ranges)
	if written > 1 {
		step = (to - from) / float64(written-1)
	}
	r.header(e, r.Frame)
	e.Float32("angle_min", float32(from))
	e.Float32("angle_max", float32(to))
	e.Float32("angle_increment", float32(step))
	e.Float32("time_increment", 0)
	e.Float32("scan_time", 0)
	e.Float32("range_min", float32(least))
	e.Float32("range_max", float32(most))
	Float32s(e, "ranges", r.ranges)
	intensities := r.intensities()
	switch {
	case len(intensities) != beams || written == 0:
		intensities = nil
	case slots != nil:
		intensities = spread(intensities, slots, 0)
	}
	Float32s(e, "intensities", intensities)
	return true
}

// spread returns the value of each slot's beam, or empty for a slot without one.
func spread(values []float64, slots []int, empty float64) []float64 {
	out := make([]float64, len(slots))
	for i, beam := range slots {
		if out[i] = empty; beam >= 0 {
			out[i] = values[beam]
		}
	}
	return out
}

// scan takes the ranges of a scan, and where it begins and ends.
func (r *Reading) scan() (from, to, least, most float64, ok bool) {
	narrow := func(ranges []float32) {
		r.ranges = r.ranges[:0]
		for _, v := range ranges {
			r.ranges = append(r.ranges, float64(v))
		}
	}
	laser := payloadOf[iface.LaserData](r)
	if p := payloadOf[iface.LaserDataScanpose](r); p != nil {
		laser = &p.Scan
	}
	switch {
	case laser != nil:
		narrow(laser.Ranges)
		from, to, most = float64(laser.MinAngle), float64(laser.MaxAngle), float64(laser.MaxRange)
	case payloadOf[iface.LaserDataScanangle](r) != nil:
		p := payloadOf[iface.LaserDataScanangle](r)
		narrow(p.Ranges)
		most = float64(p.MaxRange)
	default:
		c := r.rangerConfig()
		if c == nil || !r.rangerRanges() {
			return 0, 0, 0, 0, false
		}
		from, to, least, most = c.MinAngle, c.MaxAngle, c.MinRange, c.MaxRange
	}
	d := r.device()
	d.Config = &player.RangerConfig{MinRange: least}
	least = d.MinRange()
	return from, to, least, r.clean(least, most), true
}

// clean applies the scanner's limits and returns the maximum. For a device without
// one, that is the longest range of the scan, or 0 if none is valid, so that
// clients discard them all.
func (r *Reading) clean(least, most float64) float64 {
	if !(most > 0) || math.IsInf(most, 0) {
		most = 0
		for _, v := range r.ranges {
			if !math.IsInf(v, 0) && v > most && v >= least {
				most = v
			}
		}
	}
	limits := player.RangeLimits{Min: least, Max: most}
	for i, v := range r.ranges {
		r.ranges[i], _ = limits.Clean(v)
	}
	return most
}

// rangerConfig returns the ranger's configuration, nil if it is not told.
func (r *Reading) rangerConfig() *iface.RangerConfig {
	if p := payloadOf[iface.RangerDataRangestamped](r); p != nil && p.HaveConfig != 0 {
		return &p.Config
	}
	return payloadOf[iface.RangerConfig](r)
}

// rangerRanges takes the ranges of a ranger.
func (r *Reading) rangerRanges() bool {
	if p := payloadOf[iface.RangerDataRange](r); p != nil {
		r.ranges = append(r.ranges[:0], p.Ranges...)
		return true
	}
	if p := payloadOf[iface.RangerDataRangestamped](r); p != nil {
		r.ranges = append(r.ranges[:0], p.Data.Ranges...)
		return true
	}
	return false
}

// intensities returns a scan's intensities. It overwrites r.ranges.
func (r *Reading) intensities() []float64 {
	var small []uint8
	switch {
	case payloadOf[iface.LaserData](r) != nil:
		small = payloadOf[iface.LaserData](r).Intensity
	case payloadOf[iface.LaserDataScanpose](r) != nil:
		small = payloadOf[iface.LaserDataScanpose](r).Scan.Intensity
	case payloadOf[iface.LaserDataScanangle](r) != nil:
		small = payloadOf[iface.LaserDataScanangle](r).Intensity
	}
	r.ranges = r.ranges[:0] // they are written: the room is free
	for _, v := range small {
		r.ranges = append(r.ranges, float64(v))
	}
	if p := payloadOf[iface.RangerDataIntns](r); p != nil {
		r.ranges = append(r.ranges, p.Intensities...)
	} else if p := payloadOf[iface.RangerDataIntnsstamped](r); p != nil {
		r.ranges = append(r.ranges, p.Data.Intensities...)
	}
	return r.ranges
}

// ring returns the points that a ring of ranges sees, in the robot's frame, with
// their ranges. What is beyond the maximum is none.
func (r *Reading) ring(yield func(x, y, z, distance float64)) bool {
	if r.Geometry == nil {
		return false
	}
	if p := payloadOf[iface.SonarData](r); p != nil {
		r.ranges = r.ranges[:0]
		for _, v := range p.Ranges {
			r.ranges = append(r.ranges, float64(v))
		}
	} else if !r.rangerRanges() {
		return false
	}
	d := r.device()
	if c := r.rangerConfig(); c != nil {
		d.Interf, d.Config = player.InterfaceRanger, &player.RangerConfig{MinRange: c.MinRange, MaxRange: c.MaxRange}
	}
	limits, elements := d.RingLimits(), d.ElementMounts()
	for i, v := range r.ranges[:min(len(r.ranges), len(elements))] {
		if v, _ = limits.Clean(v); v < limits.Max {
			hit := elements[i].Compose(player.Pose{X: v})
			yield(hit.X, hit.Y, hit.Z, v)
		}
	}
	return true
}

// writeRing writes a ring of ranges as the points that it sees.
func writeRing(e *Encoder, r *Reading) bool {
	n := 0
	if !r.ring(func(_, _, _, _ float64) { n++ }) {
		return false
	}
	r.header(e, "base_link")
	e.Array("points", n)
	r.ring(func(x, y, z, _ float64) {
		e.Begin("")
		e.Float32("x", float32(x))
		e.Float32("y", float32(y))
		e.Float32("z", float32(z))
		e.End()
	})
	e.EndArray()
	e.Array("channels", 0)
	e.EndArray()
	return true
}

// pointStep is how many bytes a point of a PointCloud2 has here: x, y, z.
const pointStep = 12

func writePoints(e *Encoder, r *Reading) bool {
	var data []byte
	if !r.ring(func(x, y, z, _ float64) {
		for _, v := range [3]float64{x, y, z} {
			data = binary.LittleEndian.AppendUint32(data, math.Float32bits(float32(v)))
		}
	}) {
		return false
	}
	r.header(e, "base_link")
	e.Uint32("height", 1)
	e.Uint32("width", uint32(len(data)/pointStep))
	e.Array("fields", 3)
	for i, name := range [3]string{"x", "y", "z"} {
		e.Begin("")
		e.String("name", name)
		e.Uint32("offset", uint32(4*i))
		e.Uint8("datatype", 7) // FLOAT32
		e.Uint32("count", 1)
		e.End()
	}
	e.EndArray()
	e.Bool("is_bigendian", false)
	e.Uint32("point_step", pointStep)
	e.Uint32("row_step", uint32(len(data)))
	e.Uint8s("data", data)
	e.Bool("is_dense", true)
	return true
}

package foxglovemsg

import (
	"cmp"
	"math"

	"callboard/player"
	"callboard/player/iface"
)

func (c *Context) scanLimits() player.RangeLimits {
	return player.RangeLimits{Min: cmp.Or(c.Device, &player.Device{}).MinRange(), Max: math.Inf(1)}
}

// appendRanges appends a scan's ranges, rounded. An invalid range becomes
// infinity, which viewers do not draw.
func appendRanges[T float32 | float64](b []byte, c *Context, values []T) []byte {
	limits := c.scanLimits()
	b = append(b, `,"ranges":[`...)
	for i, v := range values {
		if i > 0 {
			b = append(b, ',')
		}
		distance, _ := limits.Clean(float64(v))
		b = appendNumber(b, distance)
	}
	return append(b, ']')
}

// appendScanHead begins a foxglove.LaserScan.
func appendScanHead(b []byte, c *Context, from, to float64) []byte {
	b = appendHead(b, c, c.Robot)
	b = appendPose(append(b, `,"pose":`...), c.mount())
	b = appendExact(append(b, `,"start_angle":`...), from)
	return appendExact(append(b, `,"end_angle":`...), to)
}

func laserScan(b []byte, c *Context, p *iface.LaserData) []byte {
	b = appendScanHead(b, c, float64(p.MinAngle), float64(p.MaxAngle))
	b = appendRanges(b, c, p.Ranges)
	b = append(b, `,"intensities":[`...)
	if len(p.Intensity) == len(p.Ranges) { // Foxglove wants as many as ranges, or none
		for i, v := range p.Intensity {
			if i > 0 {
				b = append(b, ',')
			}
			b = appendWhole(b, uint64(v))
		}
	}
	return append(b, `]}`...)
}

func laserScanpose(b []byte, c *Context, p *iface.LaserDataScanpose) []byte {
	return laserScan(b, c, &p.Scan)
}

// laserScanangle draws each beam at its own bearing. Slots between beams are infinite.
func laserScanangle(b []byte, c *Context, p *iface.LaserDataScanangle) []byte {
	from, to, slots := p.EvenBeams(c.scanLimits())
	even := iface.LaserData{MinAngle: float32(from), MaxAngle: float32(to), Ranges: make([]float32, len(slots))}
	if len(p.Intensity) == len(p.Ranges) {
		even.Intensity = make([]uint8, len(slots))
	}
	for i, beam := range slots {
		if beam < 0 {
			even.Ranges[i] = float32(math.Inf(1))
			continue
		}
		even.Ranges[i] = p.Ranges[beam]
		if even.Intensity != nil {
			even.Intensity[i] = p.Intensity[beam]
		}
	}
	return laserScan(b, c, &even)
}

// rangerScan draws a scanner: a ranger with one element.
func rangerScan(b []byte, c *Context, p *iface.RangerDataRange) []byte {
	d := c.Device
	if d == nil || d.Config == nil || d.Geometry != nil && len(d.Geometry.Elements) > 1 {
		return b
	}
	b = appendScanHead(b, c, d.Config.MinAngle, d.Config.MaxAngle)
	b = appendRanges(b, c, p.Ranges)
	return append(b, `,"intensities":[]}`...)
}

func stampedScan(b []byte, c *Context, p *iface.RangerDataRangestamped) []byte {
	return rangerScan(b, c, &p.Data)
}

// rangerRays draws a ring: a ranger with several elements.
func rangerRays(b []byte, c *Context, p *iface.RangerDataRange) []byte {
	d := c.Device
	if d == nil || d.Geometry == nil || len(d.Geometry.Elements) < 2 {
		return b
	}
	return appendRays(b, c, p.Ranges)
}

func stampedRays(b []byte, c *Context, p *iface.RangerDataRangestamped) []byte {
	return rangerRays(b, c, &p.Data)
}

func sonarRays(b []byte, c *Context, p *iface.SonarData) []byte {
	d := c.Device
	if d == nil || d.Geometry == nil {
		return b
	}
	ranges := make([]float64, len(p.Ranges))
	for i, v := range p.Ranges {
		ranges[i] = float64(v)
	}
	return appendRays(b, c, ranges)
}

// appendRays draws a line from each element as far as its range.
func appendRays(b []byte, c *Context, ranges []float64) []byte {
	b = appendEntity(b, c, c.Device.Addr.String())
	b = append(b, `"cubes":[],"texts":[],"lines":[{"type":2,"pose":`...)
	b = appendPose(b, player.Pose{})
	b = append(b, `,"thickness":0.01,"scale_invariant":false,"points":[`...)
	n, elements := 0, c.Device.ElementMounts()
	limits := c.Device.RingLimits()
	for i, v := range ranges {
		v, valid := limits.Clean(v)
		if !valid || i >= len(elements) || math.IsInf(v, 0) {
			continue
		}
		if n++; n > 1 {
			b = append(b, ',')
		}
		from, to := elements[i], elements[i].Compose(player.Pose{X: v})
		b = append(appendVector(b, from.X, from.Y, from.Z), ',')
		b = appendVector(b, to.X, to.Y, to.Z)
	}
	return append(b, `],"color":{"r":0.2,"g":0.6,"b":1,"a":0.8},"colors":[],"indices":[]}]}]}`...)
}

// appendEntity begins a foxglove.SceneUpdate with one entity, which replaces
// what had its id.
func appendEntity(b []byte, c *Context, id string) []byte {
	b = append(b, `{"deletions":[],"entities":[`...)
	b = appendHead(b, c, c.Robot)
	b = appendText(append(b, `,"id":`...), c.Robot+" "+id)
	return append(b, `,"lifetime":{"sec":0,"nsec":0},"frame_locked":true,"metadata":[],"arrows":[],"spheres":[],"cylinders":[],"triangles":[],"models":[],`...)
}

// marks draws the marks that a fiducial finder sees, as arrows' places with
// their numbers.
func marks(b []byte, c *Context, p *iface.FiducialData) []byte {
	on := c.mount()
	at := func(f *iface.FiducialItem) player.Pose {
		return on.Compose(player.Pose{X: finite(f.Pose.Px), Y: finite(f.Pose.Py), Z: finite(f.Pose.Pz), Yaw: finite(f.Pose.Pyaw)})
	}
	b = appendEntity(b, c, c.Device.Addr.String())
	b = append(b, `"lines":[],"cubes":[`...)
	for i := range p.Fiducials {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendPose(append(b, `{"pose":`...), at(&p.Fiducials[i]))
		b = append(b, `,"size":{"x":0.05,"y":0.3,"z":0.3},"color":{"r":1,"g":0.6,"b":0,"a":0.8}}`...)
	}
	b = append(b, `],"texts":[`...)
	for i := range p.Fiducials {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendPose(append(b, `{"pose":`...), at(&p.Fiducials[i]))
		b = append(b, `,"billboard":true,"font_size":0.2,"scale_invariant":false,"color":{"r":1,"g":1,"b":1,"a":1},"text":"`...)
		b = appendExact(b, float64(p.Fiducials[i].ID))
		b = append(b, `"}`...)
	}
	return append(b, `]}]}`...)
}

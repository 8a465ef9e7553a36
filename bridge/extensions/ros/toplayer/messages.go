package toplayer

import (
	"math"

	"callboard/player"
	"callboard/player/iface"
)

const maxBeams = 1 << 20

// message is a decoded sensor message.
type message struct {
	stamp        int64 // ns
	frame, child []byte
	minRange     float32     // m, of a scan
	tilt         player.Tilt // of a position
	invalid      bool        // the range of a sonar
	subtype      uint8
	payload      any
}

// sensor decodes the message of a device. Unless whole is set, it skips the
// ranges of a scan, the values of odometry and of an IMU, and the scale of a battery.
func (w *wire) sensor(t *Topic, whole bool) (m message) {
	m.stamp, m.frame = w.header()
	switch t.interf {
	case player.InterfaceLaser:
		w.scan(&m, t.Type == multiEchoScan, whole)
	case player.InterfacePosition2D:
		w.odometry(&m, whole)
	case player.InterfaceSonar:
		w.distance(&m)
	case player.InterfaceIMU:
		w.imu(&m, whole)
	case player.InterfaceGPS:
		w.fix(&m)
	case player.InterfacePower:
		scale := float32(1)
		if whole {
			scale = t.percentScale()
		}
		w.battery(&m, scale)
	}
	return m
}

func finite[T float32 | float64](v T) bool { return !math.IsNaN(float64(v * 0)) }

func (w *wire) scan(m *message, multiEcho, whole bool) {
	first, last, step := w.float32(), w.float32(), w.float32()
	w.Take(8) // time_increment, scan_time
	m.subtype, m.minRange = iface.DataLaserScan, w.float32()
	maxRange := w.float32()
	var ranges, intensities []byte
	if multiEcho {
		ranges, intensities = w.nearestEchoes(m.minRange)
	} else {
		ranges, intensities = w.floats(), w.floats()
	}
	n := len(ranges) / 4
	if step != 0 && n > 0 { // many drivers set angle_max one step too far
		last = float32(float64(first) + float64(step)*float64(n-1))
	}
	if n > maxBeams {
		w.Fail("the scan has %d ranges, expected at most %d", n, maxBeams)
	}
	if !finite(first) || !finite(last) {
		w.Fail("the scan's angles are %v to %v, expected finite numbers", first, last)
	}
	if !whole || w.Err() != nil {
		return
	}
	distances := make([]float32, n)
	decodeFloats(distances, ranges)
	var levels []uint8
	if len(intensities) == len(ranges) {
		levels = make([]uint8, n)
	}
	for i := range levels {
		if v := element(intensities, i); v >= math.MaxUint8 {
			levels[i] = math.MaxUint8
		} else if v > 0 {
			levels[i] = uint8(v)
		}
	}
	m.payload = &iface.LaserData{MinAngle: first, MaxAngle: last, Resolution: step, MaxRange: maxRange, Ranges: distances, Intensity: levels}
}

func pose2D(t player.Transform) iface.Pose2D { return iface.Pose2D{Px: t.X, Py: t.Y, Pa: t.Yaw} }

func tiltOf(t transform) player.Tilt {
	p := t.pose()
	return player.Tilt{Z: p.Z, Roll: p.Roll, Pitch: p.Pitch}
}

func (w *wire) odometry(m *message, whole bool) {
	const covariance = 36 * 8
	m.child = w.frame()
	m.subtype = iface.DataPosition2DState
	if !whole {
		w.skipFloat64s(7 + 36 + 6 + 36) // pose and twist, each with its covariance
		return
	}
	at := w.transform()
	w.Take(covariance)
	linear := w.vector()
	angular := w.vector()
	w.Take(covariance)
	m.tilt = tiltOf(at)
	m.tilt.VZ = linear.z
	m.tilt.VRoll = angular.x
	m.tilt.VPitch = angular.y
	m.payload = &iface.Position2DData{Pos: pose2D(at.planar()), Vel: iface.Pose2D{Px: linear.x, Py: linear.y, Pa: angular.z}}
}

// distance reads a Range. It applies the limits, which a Player sonar lacks.
func (w *wire) distance(m *message) {
	w.Uint(1)   // radiation_type
	w.float32() // field_of_view
	d := player.Device{Config: &player.RangerConfig{MinRange: float64(w.float32()), MaxRange: float64(w.float32())}}
	limits := d.RingLimits()
	if d.Config.MinRange == limits.Max { // a binary sensor: -Inf is a detection, +Inf is none
		limits = player.RangeLimits{Min: limits.Max, Max: math.Inf(1)}
	}
	r, valid := limits.Clean(float64(w.float32()))
	m.invalid = !valid
	m.subtype, m.payload = iface.DataSonarRanges, &iface.SonarData{Ranges: []float32{float32(r)}}
}

// measured reads a 3 by 3 covariance, where -1 marks a missing measurement.
func (w *wire) measured() bool {
	first := w.float64()
	w.Take(8 * 8)
	return first != -1
}

func (w *wire) measuredVector() (x, y, z float32) {
	v := w.vector()
	if !w.measured() {
		v = v.times(math.NaN())
	}
	return float32(v.x), float32(v.y), float32(v.z)
}

func (w *wire) imu(m *message, whole bool) {
	q := w.quaternion()
	oriented := w.measured() && q != (quaternion{})
	m.subtype = iface.DataIMUCalib
	if oriented {
		m.subtype = iface.DataIMUEuler
	}
	if !whole {
		w.skipFloat64s(2 * (3 + 9)) // two vectors, each with its covariance
		return
	}
	d := &iface.IMUDataEuler{}
	c, nan := &d.CalibData, float32(math.NaN())
	c.GyroX, c.GyroY, c.GyroZ = w.measuredVector()
	c.AccelX, c.AccelY, c.AccelZ = w.measuredVector()
	c.MagnX, c.MagnY, c.MagnZ = nan, nan, nan
	m.payload = c
	if oriented {
		p := transform{q: q.normalized()}.pose()
		d.Orientation = iface.Orientation3D{Proll: p.Roll, Ppitch: p.Pitch, Pyaw: p.Yaw}
		m.payload = d
	}
}

func (w *wire) fix(m *message) {
	status := int8(w.Uint(1))
	w.Uint(2) // service
	latitude, longitude, altitude := w.float64(), w.float64(), w.float64()
	east, north, up := w.vector().x, w.vector().y, w.vector().z // variances
	nan := math.NaN()
	d := &iface.GPSData{
		TimeSec: uint32(m.stamp / 1e9), TimeUsec: uint32(m.stamp % 1e9 / 1e3),
		Altitude: iface.UnknownAltitude, Speed: nan, Course: nan, UTME: nan, UTMN: nan, ErrHorz: nan, ErrVert: nan,
	}
	if w.Uint(1) != 0 { // the covariance is known
		d.ErrHorz, d.ErrVert = math.Sqrt((east+north)/2), math.Sqrt(up)
	}
	if math.Abs(latitude) <= 90 && math.Abs(longitude) <= 180 {
		d.Latitude, d.Longitude = int32(math.Round(latitude*1e7)), int32(math.Round(longitude*1e7))
		d.Quality = uint32(max(-1, min(status, 1)) + 1)
	}
	if math.Abs(altitude) < math.MaxInt32/1000 {
		d.Altitude = int32(math.Round(altitude * 1000))
	}
	m.subtype, m.payload = iface.DataGPSState, d
}

// Grid decodes an OccupancyGrid into Player's cells: -1 is free, 0 is unknown
// and 1 is occupied.
func Grid(data []byte, encoding string) (iface.MapInfo, []int8, error) {
	const occupied = 65 // percent, the default of map_saver
	w := newWire(data, encoding)
	w.header()
	w.Uint(4) // map_load_time
	w.Uint(4)
	info := iface.MapInfo{Scale: w.float32(), Width: uint32(w.Uint(4)), Height: uint32(w.Uint(4))}
	origin, values := w.transform(), w.Sequence(1)
	if len(values) == 0 || uint64(info.Width)*uint64(info.Height) != uint64(len(values)) {
		w.Fail("the grid has %d cells, expected %d by %d and at least one", len(values), info.Width, info.Height)
	}
	if !finite(info.Scale) || info.Scale <= 0 || !origin.plausible() {
		w.Fail("the grid needs a positive resolution and a finite origin")
	}
	if w.Err() != nil {
		return info, nil, w.Err()
	}
	info.Origin = pose2D(origin.planar())
	cells := make([]int8, len(values))
	for i, v := range values {
		if int8(v) >= occupied {
			cells[i] = 1
		} else if int8(v) >= 0 {
			cells[i] = -1
		}
	}
	return info, cells, nil
}

package iface

import "math"

// UnknownAltitude is the Altitude of a fix that has only a latitude and a longitude.
const UnknownAltitude = math.MinInt32

// HasFix reports whether the receiver knows its position.
func (d *GPSData) HasFix() bool { return d.Quality != 0 }

// Coordinates returns the latitude and longitude in degrees and the altitude in m.
// They are NaN without a fix, when garminnmea sends zeros or a stale position.
func (d *GPSData) Coordinates() (latitude, longitude, altitude float64) {
	if !d.HasFix() {
		return math.NaN(), math.NaN(), math.NaN()
	}
	altitude = math.NaN()
	if d.Altitude != UnknownAltitude {
		altitude = float64(d.Altitude) / 1e3
	}
	return float64(d.Latitude) / 1e7, float64(d.Longitude) / 1e7, altitude
}

// Measured returns the battery's values, with NaN for those that are unknown. The
// mask is not enough: oceanserver marks -1 V as valid when no battery reports a
// voltage, and roomba and create divide by a capacity that can be 0.
func (d *PowerData) Measured() (volts, watts, joules, percent float64) {
	value := func(mask uint32, v float32) float64 {
		if d.Valid&mask == 0 || math.IsInf(float64(v), 0) || mask == PowerMaskVolts && v == -1 {
			return math.NaN()
		}
		return float64(v)
	}
	return value(PowerMaskVolts, d.Volts), value(PowerMaskWatts, d.Watts),
		value(PowerMaskJoules, d.Joules), value(PowerMaskPercent, d.Percent)
}

// Measured returns the field of view in rad and the speeds in rad/s. They are NaN
// for the sphere and sphereptz drivers, which send -1 for all three.
func (d *PTZData) Measured() (zoom, panSpeed, tiltSpeed float64) {
	if d.Zoom == -1 && d.PanSpeed == -1 && d.TiltSpeed == -1 {
		return math.NaN(), math.NaN(), math.NaN()
	}
	return float64(d.Zoom), float64(d.PanSpeed), float64(d.TiltSpeed)
}

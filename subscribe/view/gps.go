package view

import (
	"math"

	"callboard/player"
	"callboard/player/iface"
)

// GPS is a fix, in degrees and m where Player sends 1e-7 degrees and mm.
// Without a fix, the position, the motion and their errors are NaN.
type GPS struct {
	Latitude   float64 `expr:"latitude" unit:"deg" doc:"north of the equator is positive"`
	Longitude  float64 `expr:"longitude" unit:"deg" doc:"east of Greenwich is positive"`
	Altitude   float64 `expr:"altitude" unit:"m" doc:"height above the ellipsoid or sea level, depending on the device"`
	Fix        bool    `expr:"fix" doc:"the device has a fix"`
	Quality    int     `expr:"quality" doc:"0: no fix, 1: GPS, 2: differential GPS"`
	Satellites float64 `expr:"num_sats" doc:"number of satellites"`
	Speed      float64 `expr:"speed" unit:"m/s" doc:"measured over ground"`
	Course     float64 `expr:"course" unit:"rad" doc:"measured over ground"`
	UTME       float64 `expr:"utm_e" unit:"m" doc:"position on the UTM grid"`
	UTMN       float64 `expr:"utm_n" unit:"m" doc:"position on the UTM grid"`
	HDOP       float64 `expr:"hdop" doc:"horizontal dilution of precision"`
	VDOP       float64 `expr:"vdop" doc:"vertical dilution of precision"`
	ErrHorz    float64 `expr:"err_horz" unit:"m" doc:"horizontal error"`
	ErrVert    float64 `expr:"err_vert" unit:"m" doc:"vertical error"`
	UTC        float64 `expr:"utc" unit:"s" doc:"the time of the fix, since 1970"`
	Stamp

	NumSats int // Satellites, with 0 for NaN
}

func (g *GPS) read(m player.Reading, _ View) bool {
	d, ok := m.Payload.(*iface.GPSData)
	if !ok {
		return false
	}
	nan := math.NaN()
	*g = GPS{
		Fix: d.HasFix(), Quality: int(d.Quality), NumSats: int(d.NumSats),
		Speed: nan, Course: nan, UTME: nan, UTMN: nan, HDOP: nan, VDOP: nan, ErrHorz: nan, ErrVert: nan,
		UTC: measured(float64(d.TimeSec)+float64(d.TimeUsec)/1e6, 0),
	}
	g.Satellites = float64(d.NumSats)
	if m.Device.Annotation.Unreported&player.UnreportedSatellites != 0 {
		g.Satellites = nan
	}
	g.Latitude, g.Longitude, g.Altitude = d.Coordinates()
	if !g.Fix {
		return true
	}
	g.Speed, g.Course = d.Speed, d.Course
	// garminnmea and gbxgarminacfr leave 0 in the fields that they have not received.
	g.HDOP, g.VDOP = measured(float64(d.HDOP)/10, 0), measured(float64(d.VDOP)/10, 0)
	g.ErrHorz, g.ErrVert = measured(d.ErrHorz, 0), measured(d.ErrVert, 0)
	if d.UTME != 0 || d.UTMN != 0 {
		g.UTME, g.UTMN = d.UTME, d.UTMN
	}
	return true
}

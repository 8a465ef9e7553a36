package view

import (
	"callboard/player"
	"callboard/player/iface"
)

// PTZ is where a camera head looks.
type PTZ struct {
	Pan       float64 `expr:"pan" unit:"rad" doc:"the pan angle, positive to the left"`
	Tilt      float64 `expr:"tilt" unit:"rad" doc:"the tilt angle, positive upward"`
	Zoom      float64 `expr:"zoom" unit:"rad" doc:"the field of view"`
	PanSpeed  float64 `expr:"panspeed" unit:"rad/s" doc:"the pan speed"`
	TiltSpeed float64 `expr:"tiltspeed" unit:"rad/s" doc:"the tilt speed"`
	Status    int     `expr:"status" doc:"a driver-specific value"`
	Stamp
}

func (p *PTZ) read(m player.Reading, _ View) bool {
	d, ok := m.Payload.(*iface.PTZData)
	if !ok {
		return false
	}
	*p = PTZ{Pan: float64(d.Pan), Tilt: float64(d.Tilt), Status: int(d.Status)}
	p.Zoom, p.PanSpeed, p.TiltSpeed = d.Measured()
	return true
}

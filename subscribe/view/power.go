package view

import (
	"callboard/player"
	"callboard/player/iface"
)

// Power is a battery. What a driver does not tell is NaN, and for Charging 0.
type Power struct {
	Percent  float64 `expr:"percent" unit:"%" doc:"the charge level"`
	Volts    float64 `expr:"volts" unit:"V" doc:"the battery voltage"`
	Watts    float64 `expr:"watts" unit:"W" doc:"the power draw"`
	Joules   float64 `expr:"joules" unit:"J" doc:"the stored energy"`
	Charging int     `expr:"charging" doc:"1: charging, -1: discharging, 0: neither"`
	Valid    int     `expr:"valid" doc:"the reported values, as bits: 1 volts + 2 watts + 4 joules + 8 percent + 16 charging"`
	Stamp
}

func (p *Power) read(m player.Reading, _ View) bool {
	d, ok := m.Payload.(*iface.PowerData)
	if !ok {
		return false
	}
	p.Valid, p.Charging = int(d.Valid), 0
	p.Volts, p.Watts, p.Joules, p.Percent = d.Measured()
	if d.Valid&iface.PowerMaskCharging != 0 {
		p.Charging = int(d.Charging)
	}
	return true
}

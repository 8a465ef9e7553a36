package config

import (
	"cmp"
	"fmt"
)

// Driving holds the settings for commanding a robot. In a [[player]] they apply to
// all of its robots. Zero values are unset.
type Driving struct {
	CommandTimeout float64 `json:"command_timeout,omitempty"` // s; the duration of a velocity that has none
	MaxSpeed       float64 `json:"max_speed,omitempty"`       // m/s
	MaxTurnRate    float64 `json:"max_turn_rate,omitempty"`   // rad/s
	MotorPower     *bool   `json:"motor_power,omitempty"`     // enable the motors when the base is opened
}

func (d Driving) with(over Driving) Driving {
	return Driving{
		CommandTimeout: cmp.Or(over.CommandTimeout, d.CommandTimeout),
		MaxSpeed:       cmp.Or(over.MaxSpeed, d.MaxSpeed),
		MaxTurnRate:    cmp.Or(over.MaxTurnRate, d.MaxTurnRate),
		MotorPower:     cmp.Or(over.MotorPower, d.MotorPower),
	}
}

func (t *table) driving() (d Driving) {
	limit := func(key string, into *float64, read func(string, *float64)) {
		read(key, into)
		if t.isZero(key) {
			t.r.problem(join(t.path, key), "is 0; expected a positive number, or omit the key for no limit")
		}
	}
	limit("command_timeout", &d.CommandTimeout, t.seconds)
	limit("max_speed", &d.MaxSpeed, t.number)
	limit("max_turn_rate", &d.MaxTurnRate, t.number)
	var power bool
	if t.boolean("motor_power", &power); t.keys["motor_power"] != nil {
		d.MotorPower = &power
	}
	return d
}

func (k *checks) driving(key string, d Driving) {
	limit := func(name string, v, most float64, unit string) {
		if !(v >= 0 && v <= most) {
			k.say(join(key, name), fmt.Sprintf("is %v; expected more than 0 and at most %v %s", v, most, unit))
		}
	}
	limit("command_timeout", d.CommandTimeout, 3600, "s")
	limit("max_speed", d.MaxSpeed, 100, "m/s")
	limit("max_turn_rate", d.MaxTurnRate, 100, "rad/s")
}

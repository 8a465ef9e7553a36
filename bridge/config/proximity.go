package config

import (
	"fmt"
	"math"
	"strings"
	"time"

	"callboard/internal/problem"
	"callboard/subscribe/proximity"
)

// Proximity is the table [proximity]. Zero values mean the defaults.
type Proximity struct {
	Tick     float64 // s of reading time between ticks; default 0.1
	Stale    float64 // s; older poses are left out; default three periods of the robot, at least 1
	Lateness float64 // s of wall time that a tick waits for a robot; default 0.25
	Clock    string  // "reading" or "arrival"; default: separate clocks are aligned
}

// Stage returns the settings with their defaults applied.
func (p Proximity) Stage() proximity.Config {
	duration := func(s float64) time.Duration { return time.Duration(math.Round(s*1e6)) * time.Microsecond }
	return proximity.Config{Tick: duration(p.Tick), Stale: duration(p.Stale), Lateness: duration(p.Lateness), Arrival: p.Clock == "arrival", Reading: p.Clock == "reading"}.WithDefaults()
}

const proximityRange = "is %v; expected 0.001 to 3600 s"

// StageFor is Stage with those of the robots that are declared as published.
func (p Proximity) StageFor(robots map[string]Robot) proximity.Config {
	hasPosition := map[string]bool{}
	for name, r := range robots {
		if r.Published {
			hasPosition[name] = r.declaresPosition()
		}
	}
	c := p.Stage()
	c.Published = proximity.NewPublished(hasPosition)
	return c
}

func (r Robot) declaresPosition() bool {
	for device := range r.Devices {
		if kind, _, _ := strings.Cut(device, ":"); kind == "position2d" || kind == "position3d" {
			return true
		}
	}
	return false
}

func (p *Proximity) read(t *table) {
	seconds := func(key string, into *float64) {
		if t.seconds(key, into); t.isZero(key) {
			t.r.problem(join(t.path, key), proximityRange, 0)
		}
	}
	seconds("tick", &p.Tick)
	seconds("stale", &p.Stale)
	seconds("lateness", &p.Lateness)
	t.text("clock", &p.Clock)
}

func (k *checks) proximity() {
	p := k.c.Proximity
	seconds := func(key string, v float64) {
		if v != 0 && !(v >= 0.001 && v <= 3600) {
			k.say("proximity."+key, fmt.Sprintf(proximityRange, v))
		}
	}
	seconds("tick", p.Tick)
	seconds("stale", p.Stale)
	seconds("lateness", p.Lateness)
	if p.Clock != "" && p.Clock != "reading" && p.Clock != "arrival" {
		k.say("proximity.clock", fmt.Sprintf(`is %q; expected "reading" or "arrival"`, problem.Short(p.Clock)))
	}
}

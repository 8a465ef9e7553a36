package experiment

import (
	"fmt"
	"math"
	"strings"

	"callboard/bridge/recording"
	"callboard/sim"
	"callboard/subscribe"
)

// stillDistance is the least distance, in m, or turn, in rad, that counts as driving.
const stillDistance = 0.01

// odometer measures how far the robots truly drive.
type odometer []odometerRobot

type odometerRobot struct {
	name           string
	selected       bool
	model          *sim.Model
	at             sim.Pose
	driven, turned float64 // m, rad
}

func newOdometer(w *sim.World, names, patterns []string) (o odometer) {
	for _, name := range names {
		m := w.Find(name)
		o = append(o, odometerRobot{name: name, selected: subscribe.MatchesAny(patterns, name), model: m, at: m.Global()})
	}
	return o
}

// step follows a step of so many seconds. The velocity bounds it, so set_pose does not count.
func (o odometer) step(seconds float64) {
	for i := range o {
		r := &o[i]
		at, v := r.model.Global(), r.model.Position().Velocity()
		if at != r.at {
			r.driven += min(math.Hypot(at.X-r.at.X, at.Y-r.at.Y), math.Hypot(v.X, v.Y)*seconds)
			r.turned += min(math.Abs(at.A-r.at.A), math.Abs(v.A)*seconds)
			r.at = at
		}
	}
}

// motions returns what each robot has done, whether it is selected or not.
func (o odometer) motions() []recording.Motion {
	all := make([]recording.Motion, len(o))
	for i, r := range o {
		all[i] = recording.Motion{Robot: r.name, Distance: r.driven, Collisions: r.model.Position().Collisions()}
	}
	return all
}

// Millimetres rounds a distance in m as results state it.
func Millimetres(distance float64) float64 { return math.Round(distance*1000) / 1000 }

// report adds the selected robots' distance and collisions to a result, and with warn a warning about robots that did not move.
func (o odometer) report(result *Result, warn bool) {
	var still []string
	for _, r := range o {
		if !r.selected {
			continue
		}
		result.Collisions += r.model.Position().Collisions()
		if result.Distance += r.driven; r.driven < stillDistance && r.turned < stillDistance {
			still = append(still, r.name)
		}
	}
	result.Distance = Millimetres(result.Distance)
	const named = 3
	if len(still) > named {
		still = append(still[:named], fmt.Sprintf("%d more", len(still)-named))
	}
	if warn && len(still) > 0 {
		result.Warnings = append(result.Warnings, "the rules were not tested in motion for robots that never moved: "+strings.Join(still, ", "))
	}
}

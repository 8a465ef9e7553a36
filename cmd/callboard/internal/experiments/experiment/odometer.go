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

// odometer is what each robot of a trial has truly done so far.
type odometer []robotMotion

type robotMotion struct {
	recording.Motion
	turned float64 // rad
}

// modelOdometer follows the robots of the built-in simulator.
type modelOdometer []odometerRobot

type odometerRobot struct {
	name           string
	model          *sim.Model
	at             sim.Pose
	driven, turned float64 // m, rad
}

func newModelOdometer(w *sim.World, names []string) (o modelOdometer) {
	for _, name := range names {
		m := w.Find(name)
		o = append(o, odometerRobot{name: name, model: m, at: m.Global()})
	}
	return o
}

// step follows a step of so many seconds. The velocity bounds it, so set_pose does not count.
func (o modelOdometer) step(seconds float64) {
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

func (o modelOdometer) read() (all odometer) {
	for _, r := range o {
		motion := recording.Motion{Robot: r.name, Distance: r.driven, Collisions: r.model.Position().Collisions()}
		all = append(all, robotMotion{Motion: motion, turned: r.turned})
	}
	return all
}

// motions returns what each robot has done, whether it is selected or not.
func (o odometer) motions() []recording.Motion {
	all := make([]recording.Motion, len(o))
	for i, r := range o {
		all[i] = r.Motion
	}
	return all
}

// Millimetres rounds a distance in m as results state it.
func Millimetres(distance float64) float64 { return math.Round(distance*1000) / 1000 }

// report adds the distance and collisions of the robots that match patterns to a result, and with warn a warning about robots that did not move.
func (o odometer) report(result *Result, patterns []string, warn bool) {
	var still []string
	for _, r := range o {
		if !subscribe.MatchesAny(patterns, r.Robot) {
			continue
		}
		result.Collisions += r.Collisions
		result.Distance += r.Distance
		if r.Distance < stillDistance && r.turned < stillDistance {
			still = append(still, r.Robot)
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

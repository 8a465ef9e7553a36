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
type odometer = []recording.Motion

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
		all = append(all, recording.Motion{Robot: r.name, Distance: r.driven, Collisions: r.model.Position().Collisions(), Turned: r.turned})
	}
	return all
}

// Millimetres rounds a distance in m as results state it.
func Millimetres(distance float64) float64 { return math.Round(distance*1000) / 1000 }

// addMotions adds the distance and collisions of the robots that match patterns to a result.
func (r *Result) addMotions(motions []recording.Motion, patterns []string) {
	for _, m := range motions {
		if subscribe.MatchesAny(patterns, m.Robot) {
			r.Collisions += m.Collisions
			r.Distance += m.Distance
		}
	}
	r.Distance = Millimetres(r.Distance)
}

// StillWarnings returns a warning if robots that match patterns did not move in a run with rules.
func StillWarnings(motions []recording.Motion, patterns []string) []string {
	var still []string
	for _, m := range motions {
		if subscribe.MatchesAny(patterns, m.Robot) && m.Distance < stillDistance && m.Turned < stillDistance {
			still = append(still, m.Robot)
		}
	}
	if len(still) == 0 {
		return nil
	}
	const named = 3
	if len(still) > named {
		still = append(still[:named], fmt.Sprintf("%d more", len(still)-named))
	}
	return []string{"the rules were not tested in motion for robots that never moved: " + strings.Join(still, ", ")}
}

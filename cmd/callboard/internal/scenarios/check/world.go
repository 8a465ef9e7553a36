package check

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/sim"
	"callboard/sim/worldfile"
)

// odometry explains what odometry localization means for a world's robots.
func (k *Checker) odometry(file string, w *worldfile.World) {
	if w == nil {
		return
	}
	var models []*worldfile.Model
	for _, m := range w.All() {
		if m.Position != nil && m.Position.Odometry {
			models = append(models, m)
		}
	}
	if len(models) == 0 {
		return
	}
	k.warnOfMirroredOdometry(models)
	k.note(file, `%s with localization "odom": position and distance(x, y) are relative to the odometry origin and can drift; pose and inside() are in the world frame`, phrase.Plural(len(models), "robot"))
	for i, m := range models {
		if i == maxListed {
			k.more(file, "and %s", phrase.Plural(len(models)-i, "more robot"))
			break
		}
		o := m.OdometryOrigin()
		k.more(file, "%q: position 0, 0 is pose %.6g, %.6g, heading %.6g°", m.Name, o.X, o.Y, o.A*180/math.Pi)
	}
}

// warnOfMirroredOdometry warns of the omnidirectional bases among models with odometry.
func (k *Checker) warnOfMirroredOdometry(models []*worldfile.Model) {
	omni := slices.DeleteFunc(slices.Clone(models), func(m *worldfile.Model) bool { return m.Position.Drive != worldfile.Omnidirectional })
	if len(omni) == 0 {
		return
	}
	names := omni[0].Name
	if len(omni) > 1 {
		names += " and " + phrase.Plural(len(omni)-1, "more robot")
	}
	const advice = `: with drive "omni" and localization "odom", Stage 4.3 reports 1 m to the left as 1 m to the right, unlike its master branch and callboard sim; for 4.3, use localization "gps"`
	k.report(problem.Problem{Place: omni[0].Pos, Warning: true, Message: names + advice})
}

// warnOfStageCrashes warns of what the simulator tolerates, but real Stage does not. w may be nil.
func (k *Checker) warnOfStageCrashes(w *worldfile.World) {
	if w == nil {
		return
	}
	k.warnOfEmptyRangers(w)
	hasRanger := slices.ContainsFunc(w.All(), func(m *worldfile.Model) bool { return m.Ranger != nil })
	if w.ShowData != nil && hasRanger {
		const message = "show_data 1 can crash Stage 4.3 when a client opens a ranger, because Stage draws the scan before it exists; use show_data 0"
		k.report(problem.Problem{Place: *w.ShowData, Warning: true, Message: message})
	}
}

// warnOfEmptyRangers warns of the rangers that have no sensors. The world's reader warns
// of those whose sensors only Stage 4 ignores.
func (k *Checker) warnOfEmptyRangers(w *worldfile.World) {
	var empty []*worldfile.Model
	for _, m := range w.All() {
		if m.Ranger != nil && len(m.Ranger.Sensors) == 0 {
			empty = append(empty, m)
		}
	}
	if len(empty) == 0 {
		return
	}
	names := empty[0].Name
	if len(empty) > 1 {
		names += " and " + phrase.Plural(len(empty)-1, "more ranger")
	}
	const advice = ": a ranger with no sensors measures nothing, and a request for its configuration crashes Player; add a sensor ( … ) block"
	k.report(problem.Problem{Place: empty[0].Pos, Warning: true, Message: names + advice})
}

// describeWorld notes a world's size and robots.
func (k *Checker) describeWorld(name string, file *worldfile.World) {
	if file == nil {
		return
	}
	w, err := sim.New(sim.Config{World: file})
	if err != nil {
		k.wrong(name, err.Error())
		return
	}
	if len(w.Outlines()) == 0 { // such as a file of definitions
		return
	}
	var names []string
	for _, robot := range w.Robots() {
		names = append(names, robot.Name())
	}
	robots := phrase.Plural(len(names), "robot")
	if len(names) > maxListed {
		names = append(names[:maxListed], fmt.Sprintf("and %d more", len(names)-maxListed))
	}
	if len(names) > 0 {
		robots += " (" + strings.Join(names, ", ") + ")"
	}
	low, high := w.Bounds()
	k.note(name, "%s in a world of %.2f × %.2f m (x %.2f to %.2f, y %.2f to %.2f)", robots, high.X-low.X, high.Y-low.Y, low.X, high.X, low.Y, high.Y)
}

// world checks a world file or a bundled world.
func (k *Checker) world(name string) {
	w, problems := scenario.LoadWorld(bundled.Resolve(k.Open, name))
	k.report(problems...)
	k.describeWorld(name, w)
	k.warnOfStageCrashes(w)
	k.warnOfStarts(w)
	k.odometry(name, w)
}

package viewer

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"callboard/bridge/recording"
	"callboard/player"
	"callboard/player/iface"
)

// commandedValues maps the expressions of a measured velocity to the same part of a commanded one.
var commandedValues = map[string]func(iface.Pose2D) float64{
	"position.vx":    func(v iface.Pose2D) float64 { return v.Px },
	"position.vy":    func(v iface.Pose2D) float64 { return v.Py },
	"position.vyaw":  func(v iface.Pose2D) float64 { return v.Pa },
	"position.speed": func(v iface.Pose2D) float64 { return math.Hypot(v.Px, v.Py) },
}

// commandedLines returns a line for each clip of the named robots, if the expression is a velocity.
func (v *Viewer) commandedLines(expression string, names []string) (lines []*line) {
	value := commandedValues[strings.TrimSpace(expression)]
	if value == nil {
		return nil
	}
	for _, source := range v.sources {
		clip, _ := source.File.Clip() // FirstFailure reports the error
		if clip == nil || !slices.Contains(names, source.RobotName(clip.Robot)) {
			continue
		}
		l := &line{Robot: source.RobotName(clip.Robot), Commanded: true}
		commands, err := source.File.Commands(clip.Robot)
		if err == nil {
			l.Points, err = commandedSteps(commands, value)
		}
		if err != nil {
			l.Missing = err.Error()
		} else if !slices.ContainsFunc(l.Points, func(p [2]float64) bool { return !math.IsNaN(p[1]) }) {
			l.Missing = "the clip has no velocity commands"
		}
		l.Points = append(l.Points, [2]float64{source.Survey.Last + 1e-3, math.NaN()}) // ends the last step
		lines = append(lines, l)
	}
	return lines
}

// commandedSteps returns the changes of a commanded value. It is NaN during other motions, such as goals.
// Of the commands between two readings, the last one counts.
func commandedSteps(commands []recording.SentCommand, value func(iface.Pose2D) float64) (steps [][2]float64, err error) {
	form, _ := iface.Lookup(player.InterfacePosition2D, player.Command, iface.CmdPosition2DVel)
	for _, c := range commands {
		toBase := c.Interface == player.InterfacePosition2D.String()
		toPlanner := c.Interface == player.InterfacePlanner.String()
		if c.Type != player.Command || !toBase && !toPlanner {
			continue
		}
		commanded := math.NaN()
		if toBase && c.Subtype == iface.CmdPosition2DVel {
			var velocity iface.Position2DCmdVel
			if err := form.Decode(c.Body, &velocity); err != nil {
				return nil, fmt.Errorf("the command at %g s: %w", c.Time, err)
			}
			commanded = value(velocity.Vel)
		}
		last := len(steps) - 1
		if last >= 0 && c.Time <= steps[last][0] {
			steps[last][1] = commanded
		} else if last < 0 || steps[last][1] != commanded {
			steps = append(steps, [2]float64{c.Time, commanded})
		}
	}
	return steps, nil
}

package main

import (
	"fmt"
	"strings"

	"callboard/cmd/callboard/internal/experiment"
	"callboard/player/problem"

	"github.com/urfave/cli/v2"
)

// addCommands adds the repeat and view commands to a result. One that passed has no repeat command.
func (p *program) addCommands(c *cli.Context, plan experiment.Config, r *experiment.Result) {
	program := shellWord(p.commandName())
	if r.Outcome == experiment.Pass {
		if r.Recording != "" {
			r.View = fmt.Sprintf("%s view %s", program, shellPath(r.Recording))
		}
		return
	}
	r.Repeat = fmt.Sprintf("%s run %s --seeds %d --duration %s", program, shellPath(c.Args().First()), r.Seed, plan.Duration)
	for _, parameter := range r.Combination {
		if parameter.Name == experiment.TeamParameter {
			r.Repeat += shellFlag("team", parameter.Value)
		} else {
			r.Repeat += shellFlag("vary", parameter.Name+"="+parameter.Value)
		}
	}
	for _, name := range []string{"wander", "scatter", "each-robot", "realtime"} {
		if c.Bool(name) {
			r.Repeat += " --" + name
		}
	}
	if plan.Timeout > 0 {
		r.Repeat += shellFlag("timeout", plan.Timeout.String())
	}
	r.Repeat += shellFlag("controller", c.String("controller")) + shellFlag("player-controller", c.String("player-controller"))
	if c.IsSet("player-version") {
		r.Repeat += shellFlag("player-version", c.String("player-version"))
	}
	if plan.Player != nil && plan.Player.Port != 0 {
		r.Repeat += shellFlag("player-port", fmt.Sprint(plan.Player.Port))
	}
	for _, name := range []string{"config", "never", "eventually", "measure", "robot", "fault"} {
		for _, text := range textsOf(c, name) {
			r.Repeat += shellFlag(name, text)
		}
	}
	if plan.WarmUp > 0 {
		r.Repeat += shellFlag("warm-up", plan.WarmUp.String())
	}
	if plan.MinCoverage > 0 {
		r.Repeat += shellFlag("min-coverage", fmt.Sprint(plan.MinCoverage))
	}
	r.Repeat += shellFlag("record", c.String("record")) + shellFlag("record-failures", c.String("record-failures"))
	if r.Recording != "" {
		r.View = fmt.Sprintf("%s view %s --at %s", program, shellPath(r.Recording), r.Moment())
	}
	if r.Recording != "" && r.Robot != "" {
		r.Why = fmt.Sprintf("%s why %s%s --file %s --at @%s", program, shellWord(r.Robot), subjectOf(r.Rule), shellPath(r.Recording), r.Moment())
		for _, file := range textsOf(c, "config") {
			r.Why += shellFlag("config", file)
		}
	}
}

// subjectOf returns the argument of why for a rule that has failed. For a goal that was not
// reached, the robot's motion says more than the terms.
func subjectOf(rule string) string {
	if rule == "" || strings.HasPrefix(rule, "eventually ") {
		return ""
	}
	subject := strings.TrimPrefix(rule, "never ")
	if strings.HasPrefix(subject, "-") { // it would be read as a flag
		subject = "(" + subject + ")"
	}
	return " " + shellWord(subject)
}

func shellWord(text string) string { return problem.ShellWord(text) }

// shellPath quotes a path so that it is not read as a flag.
func shellPath(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	return shellWord(path)
}

// shellFlag returns a flag with a leading space, or nothing for an empty value.
func shellFlag(name, value string) string {
	switch {
	case value == "":
		return ""
	case value[0] == '-':
		return " --" + name + "=" + shellWord(value)
	}
	return " --" + name + " " + shellWord(value)
}

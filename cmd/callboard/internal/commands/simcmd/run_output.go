package simcmd

import (
	"fmt"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/internal/problem"

	"github.com/urfave/cli/v2"
)

// addCommands adds the repeat and view commands to a result. One that passed has no repeat command.
func addCommands(env *cmdutil.Env, c *cli.Context, plan experiment.Config, r *experiment.Result) {
	program := problem.ShellWord(env.CommandName())
	if r.Outcome == experiment.Pass {
		if r.Recording != "" {
			r.View = fmt.Sprintf("%s view %s", program, cmdutil.ShellPath(r.Recording))
		}
		return
	}
	r.Repeat = fmt.Sprintf("%s run %s --seeds %d", program, cmdutil.ShellPath(c.Args().First()), r.Seed)
	if plan.Recording == nil || c.IsSet("duration") {
		r.Repeat += " --duration " + plan.Duration.String()
	}
	r.Repeat += cmdutil.ShellFlag("world", c.String("world"))
	for _, parameter := range r.Combination {
		if parameter.Name == experiment.TeamParameter {
			r.Repeat += cmdutil.ShellFlag("team", parameter.Value)
		} else {
			r.Repeat += cmdutil.ShellFlag("vary", parameter.Name+"="+parameter.Value)
		}
	}
	for _, name := range []string{"wander", "scatter", "each-robot", "realtime", "stage"} {
		if c.Bool(name) {
			r.Repeat += " --" + name
		}
	}
	if plan.Timeout > 0 {
		r.Repeat += cmdutil.ShellFlag("timeout", plan.Timeout.String())
	}
	r.Repeat += cmdutil.ShellFlag("controller", c.String("controller")) + cmdutil.ShellFlag("player-controller", c.String("player-controller"))
	if c.IsSet("player-version") {
		r.Repeat += cmdutil.ShellFlag("player-version", c.String("player-version"))
	}
	if plan.Player != nil && plan.Player.Port != 0 {
		r.Repeat += cmdutil.ShellFlag("player-port", fmt.Sprint(plan.Player.Port))
	}
	for _, name := range []string{"config", "never", "eventually", "until", "measure", "robot", "fault", "msg-path"} {
		for _, text := range cmdutil.TextsOf(c, name) {
			r.Repeat += cmdutil.ShellFlag(name, text)
		}
	}
	if plan.WarmUp > 0 {
		r.Repeat += cmdutil.ShellFlag("warm-up", plan.WarmUp.String())
	}
	if plan.MinCoverage != nil {
		r.Repeat += cmdutil.ShellFlag("min-coverage", fmt.Sprint(*plan.MinCoverage))
	}
	r.Repeat += cmdutil.ShellFlag("record", c.String("record")) + cmdutil.ShellFlag("record-failures", c.String("record-failures"))
	if r.Recording != "" {
		r.View = fmt.Sprintf("%s view %s --at %s", program, cmdutil.ShellPath(r.Recording), r.Moment())
	}
	if r.Recording != "" && r.Robot != "" {
		r.Why = fmt.Sprintf("%s why %s%s --file %s --at @%s", program, problem.ShellWord(r.Robot), subjectOf(r.Rule), cmdutil.ShellPath(r.Recording), r.Moment())
		for _, file := range cmdutil.TextsOf(c, "config") {
			r.Why += cmdutil.ShellFlag("config", file)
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
	return " " + problem.ShellWord(subject)
}

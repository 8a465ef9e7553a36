package simcmd

import (
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"

	"github.com/urfave/cli/v2"
)

// programFlags checks the flags for Player programs and applies them to plan.
func programFlags(c *cli.Context, port int, plan *experiment.Config) error {
	if !c.IsSet("player-controller") {
		for _, name := range []string{"each-robot", "player-port", "player-version"} {
			if c.IsSet(name) {
				return cmdutil.Usagef("--%s needs --player-controller", name)
			}
		}
		return nil
	}
	switch {
	case c.IsSet("controller"):
		return cmdutil.Usagef("--controller and --player-controller cannot be combined")
	case strings.TrimSpace(c.String("player-controller")) == "":
		return cmdutil.Usagef("--player-controller is empty; expected a shell command")
	case port > 65535:
		return cmdutil.Usagef("--player-port is %d; expected 1 to 65535", port)
	case port != 0 && c.IsSet("jobs") && plan.Jobs > 1:
		return cmdutil.Usagef("--player-port needs --jobs 1, because runs cannot share a port")
	case port != 0:
		plan.Jobs = 1
	}
	layouts, err := playerVersion(c)
	if err != nil {
		return err
	}
	plan.Controller = c.String("player-controller")
	plan.Player = &experiment.Player{EachRobot: c.Bool("each-robot"), Port: port, Layouts: layouts}
	return nil
}

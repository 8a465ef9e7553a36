package simcmd

import (
	"context"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/demo"
	"callboard/cmd/callboard/internal/experiments/lockstep"
	"callboard/internal/safetext"
)

// controller returns the command of --controller, or "".
func (d *demoRun) controller() string { return d.c.String("controller") }

// checkController refuses what contradicts --controller.
func (d *demoRun) checkController() error {
	switch {
	case !d.c.IsSet("controller"):
		return nil
	case strings.TrimSpace(d.controller()) == "":
		return cmdutil.Usagef("--controller is empty; expected a shell command, such as 'python3 controller.py'")
	case d.brokers > 1 || d.roam || d.segment || d.adhoc || d.standby:
		return cmdutil.Usagef("--controller cannot be combined with --brokers, --roam, --segment, --adhoc or --standby: it runs against a single broker")
	}
	return nil
}

// runController runs --controller, if given, until it exits or ctx ends. It returns the controller's failure.
func (d *demoRun) runController(ctx context.Context, n *demo.Cluster) error {
	if d.controller() == "" {
		return nil
	}
	if isUp := n.AwaitRobots(ctx); !isUp {
		return nil
	}
	output := safetext.Raw(d.env.Stderr) // the user's own program may use colours
	err := lockstep.RunLive(ctx, d.controller(), n.Brokers()[0].WebSocketURL(), output)
	if ctx.Err() != nil {
		return nil
	}
	ending := "the controller exited with status 0"
	if err != nil {
		ending = "warning: " + err.Error()
	}
	d.env.Say(d.env.Stderr, "%s; the demo continues until you press Ctrl-C", ending)
	return err
}

package recordingcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"callboard/bridge/robots/why"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/timepoint"
	"callboard/internal/safetext"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// Why returns the why command.
func Why(env *cmdutil.Env) cmdutil.Command {
	at := timepoint.Flag()
	return cmdutil.Command{
		Name: "why", Summary: "explain why a robot stands, or a condition is false", Args: "ROBOT [CONDITION|RULE]",
		About: `Says why a robot is not moving, or is slower than it was told: the cause, a remedy,
the velocities that were asked for, sent and measured, and the terms of the rules involved.

With a condition or the name of a rule, it prints the value of each term instead.
With --file, it explains a moment of a recording.`,
		Examples: []string{
			"callboard why r0",
			"callboard why r0 'laser.front < 1 && position.speed > 0.2'",
			"callboard why r0 obstacle --json",
			"callboard why r0 --file run.mcap --at 12.5",
		},
		Flags: slices.Concat([]cli.Flag{
			&cli.BoolFlag{Name: "json", Usage: "print one JSON object"},
			cmdutil.Repeated("device", "test the condition only on devices that match `PATTERN` (repeatable)"),
			&cli.StringFlag{Name: "file", Usage: "explain a `RECORDING` instead of asking a broker"},
			&cli.GenericFlag{Name: "at", Value: at, Usage: "with --file: the `TIME` to explain: " + timepoint.Usage},
			cmdutil.Repeated("config", "with --file: configuration `FILE` with rules, zones and robot settings (repeatable)"),
			cmdconfig.MsgPathFlag(),
		}, cmdclient.Flags(), cmdutil.LogFlags("error")),
		Run: func(ctx context.Context, c *cli.Context) error {
			args, config, err := cmdclient.Attaching(env, c, 1, 2, "ROBOT")
			if err != nil {
				return err
			}
			q := why.Question{Robot: args[0], Condition: strings.Join(args[1:], ""), Devices: cmdutil.TextsOf(c, "device")}
			if err := checkWhyFlags(c, q); err != nil {
				return err
			}
			if c.IsSet("file") {
				return explainRecording(ctx, env, c, q, at.Value)
			}
			answer, err := cmdclient.AskWhy(ctx, config, q)
			if err != nil {
				return cmdclient.ExplainCondition(protocol.Subscription{Condition: q.Condition}, err)
			}
			for _, warning := range answer.Warnings {
				fmt.Fprintf(env.Stderr, "warning: %s\n", safetext.Line(warning))
			}
			if c.Bool("json") {
				return json.NewEncoder(env.Stdout).Encode(answer)
			}
			return printWhy(env.Stdout, answer)
		},
	}
}

func checkWhyFlags(c *cli.Context, q why.Question) error {
	if q.Condition == "" && c.IsSet("device") {
		return cmdutil.Usagef("--device needs a CONDITION")
	}
	if c.IsSet("file") && !c.IsSet("at") {
		return cmdutil.Usagef("--file needs --at, such as --at 12.5")
	}
	for _, flag := range []string{"at", "config", "msg-path"} {
		if c.IsSet(flag) && !c.IsSet("file") {
			return cmdutil.Usagef("--%s needs --file", flag)
		}
	}
	if c.IsSet("file") && c.IsSet("broker") {
		return cmdutil.Usagef("--file and --broker cannot be combined")
	}
	return nil
}

func printWhy(w io.Writer, a why.Answer) error {
	lines := []string{a.Summary}
	for i, reason := range a.Reasons {
		isInSummary := strings.Contains(a.Summary, reason.Message)
		isInTerms := slices.ContainsFunc(a.Terms, func(t why.Term) bool { return t.Lack == reason.Message })
		if i > 0 && !isInTerms || !isInSummary && !isInTerms {
			lines = append(lines, "  Also, "+reason.Message+".")
		}
		if reason.Remedy != "" {
			lines = append(lines, "  "+reason.Remedy)
		}
	}
	if a.Asked != nil {
		line := fmt.Sprintf("  asked %s (%s)   sent %s", a.Asked, a.Sender, a.Sent)
		if a.Measured != nil {
			line += "   measured " + a.Measured.String()
		}
		lines = append(lines, line)
	}
	for _, guess := range a.Guesses {
		lines = append(lines,
			"  Note: "+guess.Message+". Add one of these lines to "+guess.Table+":",
			"    "+guess.Events+"   # if it reports only changes",
			"    "+guess.Stream+"   # if it keeps sending")
		if guess.Published != "" {
			lines = append(lines, "  Also add:", "    "+guess.Published)
		}
	}
	for _, line := range lines {
		if _, err := fmt.Fprintln(w, safetext.Line(line)); err != nil {
			return err
		}
	}
	return cmdclient.PrintTerms(w, a)
}

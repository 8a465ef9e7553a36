package clientcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"callboard/bridge/robots"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/safetext"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// Send returns the send command.
func Send(env *cmdutil.Env) cmdutil.Command {
	ttl, index := cmdutil.Seconds(), cmdutil.Index()
	return cmdutil.Command{
		Name: "send", Summary: "send a command to a robot and print the result", Args: "ROBOT COMMAND [ARGUMENT…]",
		About: `Sends a command to a robot through a broker and prints the result.
For velocity, stop, hold, release and reset, ROBOT may be a pattern. The exit status
is then 0 only if every matching robot confirmed and every broker was reachable.
A velocity continues after send has exited, for its duration if it has one.
If a goal is accepted as paused, send waits until it resumes or is cancelled.
Velocities are in m/s and rad/s, poses in m and rad. Commands:
` + indent(strings.Join(robots.CommandNames(), "\n"), "  "),
		Examples: []string{
			"callboard send r0 velocity 0.5 0 -0.2",
			"callboard send 'r*' velocity 0.3 0 0 5",
			"callboard send r0 stop",
			"callboard send '*' hold",
			"callboard send 'r*' release",
			"callboard send r0 hold --reason 'changing a wheel'",
			"callboard send '*' reset",
			"callboard send r0 motor_power on",
			"callboard send r0 set_odometry 0 0 0",
		},
		Flags: slices.Concat(cmdclient.Flags(), []cli.Flag{
			&cli.StringFlag{Name: "interface", Usage: "`NAME` of the device's interface (default the command's own)"},
			&cli.GenericFlag{Name: "index", Value: index, Usage: "device index `N` "},
			&cli.GenericFlag{Name: "ttl", Value: ttl, Usage: "maximum `TIME` to wait for the robot "},
			&cli.StringFlag{Name: "reason", Usage: "make a hold a lock-out for `TEXT`: it refuses take, and a release must name the robot or repeat the pattern"},
			&cli.BoolFlag{Name: "json", Usage: "print the result as JSON"},
		}, cmdutil.LogFlags("error")),
		Words: func(before []string) []string {
			var names []string
			for _, usage := range robots.CommandNames() {
				if name, _, _ := strings.Cut(usage, " "); len(before) == 1 {
					names = append(names, name)
				}
			}
			return names
		},
		Run: func(ctx context.Context, c *cli.Context) error {
			args, config, err := cmdclient.Attaching(env, c, 2, -1, "ROBOT and COMMAND")
			if err != nil {
				return err
			}
			command := callboard.Command{
				Robot: args[0], Name: args[1], Args: commandArguments(args[2:]),
				Interface: c.String("interface"), Index: index.Value, TTL: ttl.Value.Seconds(), Reason: c.String("reason"),
			}
			command.Detach = command.Name == "velocity"
			if c.IsSet("reason") && (command.Name != protocol.CommandHold || strings.TrimSpace(command.Reason) == "") {
				return cmdutil.Usagef("only hold takes --reason, and its text must not be empty")
			}
			return sendCommand(ctx, env, config, command, c.Bool("json"))
		},
	}
}

// commandArguments returns numbers as such, all else as text.
func commandArguments(texts []string) []any {
	args := make([]any, len(texts))
	for i, text := range texts {
		var number float64
		if json.Unmarshal([]byte(text), &number) == nil && strings.TrimSpace(text) != "null" {
			args[i] = number
		} else if f, err := strconv.ParseFloat(text, 64); err == nil && f-f == 0 { // "+1", ".5": not JSON
			args[i] = f
		} else {
			args[i] = text
		}
	}
	return args
}

func sendCommand(ctx context.Context, env *cmdutil.Env, config callboard.Config, command callboard.Command, asJSON bool) error {
	if protocol.IsPattern(command.Robot) && !command.HasPattern() {
		return cmdutil.Usagef("%s needs the name of one robot; only velocity, stop, hold, release and reset take a pattern", command.Name)
	}
	if err := command.CheckPattern(); err != nil && command.HasPattern() {
		return cmdutil.Usagef("%s", protocol.ProblemOf(err).Message)
	}
	goal := newGoalWatch()
	config.Anonymous = true
	config.Handle = goal.handle
	client, err := cmdclient.Dial(ctx, config)
	if err != nil {
		return err
	}
	defer client.Close()
	if command.Name == protocol.CommandTake {
		fmt.Fprintln(env.Stderr, "a take ends with its connection, so this one becomes a plain hold; to drive, take the robot in the web UI or a program")
		command.Name = protocol.CommandHold
	}
	result, err := commandInTime(ctx, client, command)
	if err != nil {
		return cmdclient.ExplainCommand(err)
	}
	if command.HasPattern() || command.Name == protocol.CommandReset {
		return cmp.Or(printPatternResult(env, result, asJSON), checkLockOut(command, result))
	}
	if err := checkLockOut(command, result); err != nil {
		return err
	}
	if command.Name == protocol.CommandForget && !asJSON {
		return printForgotten(env, command.Robot, result)
	}
	printCommandResult(env, result, asJSON)
	if protocol.PausedBy(result) != nil {
		return awaitResume(ctx, env, goal)
	}
	return nil
}

// checkLockOut returns an error if a hold has a reason that its result does not confirm.
func checkLockOut(command callboard.Command, result json.RawMessage) error {
	if command.Reason != "" && !protocol.IsLockedOut(result) {
		return errors.New("the broker did not confirm the lock-out, so any release may end the hold")
	}
	return nil
}

// commandInTime sends a command, and bounds the wait for its answer.
func commandInTime(ctx context.Context, client *callboard.Client, command callboard.Command) (json.RawMessage, error) {
	ttl := time.Duration(command.TTL * float64(time.Second))
	if command.Name == protocol.CommandReset {
		ttl, _ = command.Lifetime()
	}
	waiting, cancel := context.WithTimeout(ctx, cmdclient.AnswerTime+ttl)
	defer cancel()
	result, err := client.Command(waiting, command)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, fmt.Errorf("no answer to %s within %s: the command may or may not have been executed", command.Name, cmdclient.AnswerTime)
	}
	return result, err
}

func printCommandResult(env *cmdutil.Env, result json.RawMessage, asJSON bool) {
	pausedBy := protocol.PausedBy(result)
	held := protocol.NewRobotResult("", result, nil)
	switch {
	case asJSON && len(result) == 0:
		fmt.Fprintln(env.Stdout, "null")
	case asJSON:
		fmt.Fprintln(env.Stdout, string(result))
	case pausedBy != nil:
		fmt.Fprintln(env.Stdout, "ok, paused by rule", strings.Join(pausedBy, ", "))
	case held.LimitedBy != nil || held.Warnings != nil || held.Released != nil || protocol.IsLockedOut(result):
		fmt.Fprintln(env.Stdout, safetext.Line(describeSuccess(held)))
	case len(result) == 0 || string(result) == "null":
		fmt.Fprintln(env.Stdout, "ok")
	default:
		printer := cmdclient.NewNotificationPrinter(env, false)
		if fields := printer.Values(result); len(fields) > 0 {
			fmt.Fprintln(safetext.Raw(env.Stdout), strings.Join(fields, " "))
		} else {
			fmt.Fprintln(env.Stdout, string(result))
		}
	}
}

// indent puts something before each line.
func indent(text, with string) string {
	return with + strings.ReplaceAll(text, "\n", "\n"+with)
}

package statuscmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"callboard/bridge/extensions/standby/side"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

// Standby is about pairs of brokers.
func Standby(env *cmdutil.Env) cmdutil.Command {
	sub := func(name, summary, about string, flags []cli.Flag, examples []string, run func(ctx context.Context, env *cmdutil.Env, c *cli.Context, config callboard.Config) error) cmdutil.Command {
		return cmdutil.Command{
			Name: name, Parent: "standby", Summary: summary, About: about, Examples: examples,
			Flags: slices.Concat(cmdclient.Flags(), flags, cmdutil.LogFlags("error")),
			Run: func(ctx context.Context, c *cli.Context) error {
				_, config, err := cmdclient.Attaching(env, c, 0, 0, "")
				if err != nil {
					return err
				}
				return run(ctx, env, c, config)
			},
		}
	}
	all := []cmdutil.Command{
		sub("status", "show the state of each side", `Shows the role and term of each side given by --broker, and whether the pair is in
sync (printed as "in step"). A pair that is in sync can survive the loss of one side.`,
			[]cli.Flag{&cli.BoolFlag{Name: "json", Usage: "print one JSON object per side"}},
			[]string{"callboard standby status", "callboard standby status --broker ws://10.0.0.1:8800/ws --broker ws://10.0.0.2:8800/ws"},
			standbyStatus),
		sub("switch", "switch over to the standby", `Makes the active side hand over to the standby, for example before maintenance.
Clients resume on the other side without loss. The pair must be in sync, and
--broker must include the active side.`,
			nil, []string{"callboard standby switch --broker ws://10.0.0.1:8800/ws --broker ws://10.0.0.2:8800/ws"}, standbySwitch),
		sub("take-over", "force a standby to take over, with possible data loss", `Forces the side given by --broker to become active, even if it lacks data that
clients have received. Use it when the other machine is permanently lost and
standby.take_over_after is not set. Clients are notified of a gap. If the other side
is unreachable but still active, both sides will be active.`,
			[]cli.Flag{&cli.BoolFlag{Name: "lose", Usage: "accept the loss of data that only the other side has"}},
			[]string{"callboard standby take-over --lose --broker ws://10.0.0.2:8800/ws"}, standbyTakeOver),
	}
	return cmdutil.Command{
		Name: "standby", Summary: "inspect or switch an active/standby pair",
		Args: "status|switch|take-over",
		About: `A broker can run as a pair of machines, called sides. The standby takes over when the
active side fails. Configure this with [standby]; see docs/extensions/standby.md.`,
		Examples: []string{"callboard standby status", "callboard standby switch"},
		Run: func(_ context.Context, c *cli.Context) error {
			if c.NArg() == 0 {
				return cmdutil.Usagef("missing subcommand; expected status, switch or take-over")
			}
			return cmdutil.Usagef("%q is unknown; expected status, switch or take-over", c.Args().First())
		},
		Subcommands: all,
	}
}

// sideCall asks one side something over HTTP.
func sideCall(ctx context.Context, config callboard.Config, broker, method, path string) ([]byte, error) {
	text, err := cmdclient.CallAPI(ctx, config, broker, method, "standby"+path, nil)
	if errors.Is(err, cmdclient.ErrNoRoute) {
		return nil, fmt.Errorf("broker %s is not part of a pair; expected one with [standby]", broker)
	}
	if refused, ok := errors.AsType[*callboard.Error](err); ok {
		return nil, fmt.Errorf("broker %s: %s", broker, refused.Message)
	}
	return text, err
}

func standing(ctx context.Context, config callboard.Config, broker string) (s side.Standing, err error) {
	text, err := sideCall(ctx, config, broker, http.MethodGet, "")
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	return s, err
}

func standbyStatus(ctx context.Context, env *cmdutil.Env, c *cli.Context, config callboard.Config) error {
	var failed error
	for _, broker := range config.Brokers {
		s, err := standing(ctx, config, broker)
		if err != nil {
			failed = errors.Join(failed, err)
			continue
		}
		if c.Bool("json") {
			text, err := json.Marshal(s)
			if err != nil {
				return err
			}
			if err := cmdutil.WriteLine(env.Stdout, text); err != nil {
				return err
			}
			continue
		}
		if _, err := fmt.Fprintln(env.Stdout, describeSide(broker, s)); err != nil {
			return err
		}
	}
	return failed
}

// describeSide words how a side stands.
func describeSide(broker string, s side.Standing) string {
	text := fmt.Sprintf("side %s  %s  ", s.Side, broker)
	switch {
	case s.Active && s.InStep:
		text += "active, the standby is in step"
	case s.Active:
		text += "active, alone"
	case s.InStep:
		text += "standby, in step"
	default:
		text += "standby, not in step"
	}
	text += fmt.Sprintf(", term %d, %d batches", s.Term, s.Index)
	if !s.Heard {
		text += "; the other side is not heard"
	}
	if s.Witness != "" && !s.Answers {
		text += "; the witness " + s.Witness + " does not answer"
	}
	if s.LimitsDiffer {
		text += "; its rules set other limits than the active side's"
	}
	if s.AddressError != "" {
		text += fmt.Sprintf("; virtual address error: %q", s.AddressError)
	}
	return text
}

// switchTime is how long a switch may take, with commands that are under way.
const switchTime = 10 * time.Second

func standbySwitch(ctx context.Context, env *cmdutil.Env, _ *cli.Context, config callboard.Config) error {
	var failed error
	for _, broker := range config.Brokers {
		s, err := standing(ctx, config, broker)
		switch {
		case err != nil:
			failed = errors.Join(failed, err)
			continue
		case !s.Active:
			continue
		}
		if _, err := sideCall(ctx, config, broker, http.MethodPost, "/switch"); err != nil {
			// If the side has stepped down, a slow standby may still answer.
			if now, unknown := standing(ctx, config, broker); unknown != nil || now.Active {
				return err
			}
		}
		// A side that has stepped down keeps the standing "both" until the other one answers.
		isAnswered := func(s side.Standing) bool { return !s.Active && s.Stands != "both" }
		return awaitStanding(ctx, env, config, broker, "side "+s.Side+" has not confirmed the handover; check both sides with `callboard standby status`", isAnswered)
	}
	return cmp.Or(failed, errors.New("none of the brokers is active; expected the active side among --broker"))
}

func standbyTakeOver(ctx context.Context, env *cmdutil.Env, c *cli.Context, config callboard.Config) error {
	if !c.Bool("lose") {
		return cmdutil.Usagef("--lose is required to accept the loss of data that only the other side has")
	}
	if len(config.Brokers) != 1 {
		return cmdutil.Usagef("%d brokers; expected one --broker, the side that should take over", len(config.Brokers))
	}
	if _, err := standing(ctx, config, config.Brokers[0]); errors.Is(err, callboard.ErrOldBroker) { // before it acts
		return err
	}
	if _, err := sideCall(ctx, config, config.Brokers[0], http.MethodPost, "/take-over"); err != nil {
		return err
	}
	return awaitStanding(ctx, env, config, config.Brokers[0], "the side did not become active; if there is a witness, its vote is required", func(s side.Standing) bool { return s.Active })
}

// awaitStanding waits until a side stands so.
func awaitStanding(ctx context.Context, env *cmdutil.Env, config callboard.Config, broker, otherwise string, done func(side.Standing) bool) error {
	ctx, cancel := context.WithTimeout(ctx, switchTime)
	defer cancel()
	again := time.NewTicker(20 * time.Millisecond)
	defer again.Stop()
	for {
		s, err := standing(ctx, config, broker)
		if err == nil && done(s) {
			_, err := fmt.Fprintln(env.Stdout, describeSide(broker, s))
			return err
		}
		select {
		case <-again.C:
		case <-ctx.Done():
			return fmt.Errorf("after %v %s", switchTime, otherwise)
		}
	}
}

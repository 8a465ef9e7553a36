//go:build quick

package program

import (
	"context"

	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

func benchCommand(*cmdutil.Env) cmdutil.Command {
	return leftOut("bench", "NAME", "run reproducible benchmarks")
}

func relayCommand(*cmdutil.Env) cmdutil.Command {
	return leftOut("relay", "CONDITION", "publish notifications to NATS")
}

func poolCommand(*cmdutil.Env) cmdutil.Command {
	return leftOut("pool", "add|remove|list|watch", "manage Player servers shared among brokers")
}

// leftOut is a command that this build lacks.
func leftOut(name, args, summary string) cmdutil.Command {
	return cmdutil.Command{
		Name: name, Summary: summary + " (not in this quick build)", Args: args,
		About:    "This command is not in the quick build of make demo. Run make build for the full binary.",
		Examples: []string{"make build"},
		Run:      func(context.Context, *cli.Context) error { return cmdutil.ErrLeftOut },
	}
}

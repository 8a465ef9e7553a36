//go:build quick

package main

import (
	"context"

	"github.com/urfave/cli/v2"
)

// quick says that this is the build of make demo on a machine that has compiled
// nothing yet: not optimized, and without the benchmarks, NATS, SQLite and the
// drawing of plots, whose packages nothing else needs. It takes half the time.
const quick = true

func (p *program) bench() command { return leftOut("bench", "NAME", "run reproducible benchmarks") }

func (p *program) relay() command {
	return leftOut("relay", "CONDITION", "publish notifications to NATS")
}

func (p *program) pool(name string) command {
	return leftOut(name, "add|remove|list|watch", "manage Player servers shared among brokers")
}

// leftOut is a command that this build lacks.
func leftOut(name, args, summary string) command {
	return command{
		name: name, summary: summary + " (not in this quick build)", args: args,
		about:    "This command is not in the quick build of make demo. Run make build for the full binary.",
		examples: []string{"make build"},
		run:      func(context.Context, *cli.Context) error { return errLeftOut },
	}
}

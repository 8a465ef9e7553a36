package main

import (
	"context"
	"slices"

	"callboard/bridge/record"
	"callboard/cmd/callboard/internal/brokerfeed"
	"callboard/cmd/callboard/internal/scenario"
	"callboard/player/run"

	"github.com/urfave/cli/v2"
)

// recordBrokerFlags are those of a recording from a broker.
func recordBrokerFlags() []cli.Flag {
	return slices.Concat([]cli.Flag{
		repeated("broker", "`URL` of a broker to record, ws://HOST:PORT/ws (repeat to add fallback brokers)"),
		repeated("robot", "`PATTERN` of robot names, with --broker (repeatable; default all)"),
	}, connectFlags()[1:])
}

// recordBroker makes a broker what the recording comes from.
func (p *program) recordBroker(ctx context.Context, c *cli.Context, r *record.Config, devices []string) error {
	config, err := p.connection(c, r.Logger)
	if err != nil {
		return err
	}
	var given *run.World
	if name := c.String("world"); name != "" {
		s, err := p.resolve(scenario.Inputs{World: name})
		if err != nil {
			return err
		}
		if given, err = s.Stored(); err != nil {
			return err
		}
	}
	client, err := dial(ctx, config)
	if err != nil {
		return err
	}
	if r.World, err = brokerfeed.Files(ctx, client, config, given, r.Logger); err != nil {
		client.Close()
		return err
	}
	r.Source = brokerfeed.Source(client, brokerfeed.Subscriptions(r.Output, textsOf(c, "robot"), devices), r.Logger)
	return nil
}

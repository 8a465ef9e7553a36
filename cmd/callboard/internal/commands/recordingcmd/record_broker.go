package recordingcmd

import (
	"context"
	"slices"

	"callboard/bridge/recording"
	"callboard/bridge/recording/recorder"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/brokerfeed"
	"callboard/cmd/callboard/internal/scenarios/scenario"

	"github.com/urfave/cli/v2"
)

// recordBrokerFlags are those of a recording from a broker.
func recordBrokerFlags() []cli.Flag {
	return slices.Concat([]cli.Flag{
		cmdutil.Repeated("broker", "`URL` of a broker to record, ws://HOST:PORT/ws (repeat to add fallback brokers)"),
		cmdutil.Repeated("robot", "`PATTERN` of robot names, with --broker (repeatable; default all)"),
	}, cmdclient.Flags()[1:])
}

// recordBroker makes a broker what the recording comes from. started is closed once its readings are recorded.
// url is that of the broker which has answered.
func recordBroker(ctx context.Context, env *cmdutil.Env, c *cli.Context, r *recorder.Config, devices []string) (started <-chan struct{}, url string, err error) {
	config, err := cmdclient.Connection(env, c, r.Logger)
	if err != nil {
		return nil, "", err
	}
	var given *recording.World
	if name := c.String("world"); name != "" {
		s, err := cmdconfig.Resolve(env, scenario.Inputs{World: name})
		if err != nil {
			return nil, "", err
		}
		if given, err = s.Stored(); err != nil {
			return nil, "", err
		}
	}
	client, err := cmdclient.Dial(ctx, config)
	if err != nil {
		return nil, "", err
	}
	if r.World, err = brokerfeed.Files(ctx, client, config, cmdutil.TextsOf(c, "robot"), given, r.Logger); err != nil {
		client.Close()
		return nil, "", err
	}
	feed := brokerfeed.NewFeed(client, brokerfeed.Subscriptions(r.Output, cmdutil.TextsOf(c, "robot"), devices), r.Logger)
	r.Source = func(ctx context.Context, put func(*recording.Record)) error {
		drain, end := env.AllowDrain(ctx)
		defer end()
		return feed.RunUntil(ctx, drain, put)
	}
	return feed.Started(), attachedURL(client), nil
}

// attachedURL returns the URL of the broker that has taken a new client. It prefers one that has not failed since.
func attachedURL(client *callboard.Client) (url string) {
	for _, broker := range client.Known() {
		if broker.Taken && (url == "" || broker.Failed.IsZero()) {
			url = broker.URL
		}
	}
	return url
}

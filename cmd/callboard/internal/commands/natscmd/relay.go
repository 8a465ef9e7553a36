//go:build !quick

package natscmd

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"callboard/bridge/extensions/nats/relay"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

// Relay returns the relay command.
func Relay(env *cmdutil.Env) cmdutil.Command {
	minInterval, hold := cmdutil.Seconds(), cmdutil.Seconds()
	return cmdutil.Command{
		Name: "relay", Summary: "publish notifications to NATS, and optionally accept commands", Args: "[ID=]CONDITION…",
		About: `Subscribes to conditions and publishes the notifications to a NATS JetStream stream,
once each and in order, even if the broker, NATS or the relay is killed. During an
outage, the broker queues notifications in the inbox of the durable --client ID.

--subject can contain {robot}, {id} (the subscription ID, default relay), {interface},
{index}, {source} and {client}. The body has the format of watch --json. The headers
are Callboard-Source, -Seq, -Robot, -Time and -Subscription. Messages with
Callboard-Kind gap report losses, and those with robot report a robot's state.

With --commands, the relay forwards requests on callboard.command.ROBOT as commands
('velocity 0.5 0 0' or a protocol command object), and requests on
callboard.request.QUEUE as tasks. Any NATS client that can publish there then has
the permissions of the relay's token.

The relay creates the stream if necessary. Only one relay may write to a stream.`,
		Examples: []string{
			"callboard relay 'laser.min < 1' --nats nats://127.0.0.1:4222 --subject 'alarms.{robot}.{id}' --client alarms",
			"callboard relay near='laser.min < 1' low='power.percent < 20' --trigger change --client dashboard",
			"callboard relay true --min-interval 1 --select x=position.x --select y=position.y --client poses --subject 'poses.{robot}' --replicas 3",
		},
		Flags: slices.Concat(cmdclient.Flags(), []cli.Flag{
			&cli.StringFlag{Name: "client", Usage: "durable client `ID` of this relay (required)"},
		}, cmdclient.OptionFlags(minInterval, hold), []cli.Flag{
			&cli.StringFlag{Name: "keep", Usage: "queueing `MODE` while NATS or the relay is down: all, or latest (per robot and device) (default all)"},
			&cli.StringFlag{Name: "subject", Usage: "subject `TEMPLATE` for notifications", Value: "callboard.notify.{client}.{robot}"},
			&cli.StringFlag{Name: "stream", Usage: "`NAME` of the stream (default callboard-relay-CLIENT)"},
			&cli.IntFlag{Name: "replicas", Usage: "create a new stream with `N` replicas, 1 to 5", Value: 1},
			&cli.StringFlag{Name: "max-bytes", Usage: "limit a new stream to `SIZE`, dropping the oldest messages (default 1GiB, or less if NATS has little storage)"},
			&cli.StringFlag{Name: "prefix", Usage: "subject `PREFIX` for commands and requests", Value: "callboard"},
			&cli.BoolFlag{Name: "commands", Usage: "accept commands and tasks from NATS clients"},
			&cli.BoolFlag{Name: "no-commands", Usage: "accept none, as by default, and let the stream use their subjects"},
		}, natsFlags(), cmdutil.LogFlags("warn")),
		Run: func(ctx context.Context, c *cli.Context) error {
			args, client, err := cmdclient.Attaching(env, c, 1, -1, "CONDITION")
			if err != nil {
				return err
			}
			if client.Client = c.String("client"); client.Client == "" {
				return cmdutil.Usagef("--client is required: the broker queues notifications under this ID while the relay is down; use a durable ID, such as --client alarms")
			}
			relayed := relay.Config{
				Client: client, Stream: c.String("stream"), Replicas: c.Int("replicas"),
				Prefix: c.String("prefix"), Commands: c.Bool("commands"), Logger: client.Logger,
				Note: func(format string, words ...any) { fmt.Fprintf(env.Stderr, "callboard relay: "+format+"\n", words...) },
			}
			for _, text := range args {
				id, condition := subscriptionID(text)
				s, err := cmdclient.Subscription(c, condition, minInterval.Value, hold.Value)
				if err != nil {
					return err
				}
				if s.ID = id; slices.ContainsFunc(relayed.Subscriptions, func(o callboard.Subscription) bool { return o.ID == id }) {
					return cmdutil.Usagef("two conditions with the id %s; name them: ID=CONDITION", id)
				}
				relayed.Subscriptions = append(relayed.Subscriptions, s)
			}
			if err := relayFlags(c, &relayed); err != nil {
				return err
			}
			return explainRelay(relayed, relay.Run(ctx, relayed))
		},
	}
}

// subscriptionID returns the id and the condition of an argument.
func subscriptionID(text string) (id, condition string) {
	if m := regexp.MustCompile(`^([A-Za-z][A-Za-z0-9_-]*)=([^=].*)$`).FindStringSubmatch(text); m != nil {
		return m[1], m[2]
	}
	return "relay", text
}

// relayFlags takes what is about NATS.
func relayFlags(c *cli.Context, config *relay.Config) (err error) {
	if config.Stream == "" {
		config.Stream = "callboard-relay-" + config.Client.Client
	}
	if strings.ContainsAny(config.Stream, " \t.*>/\\") {
		return cmdutil.Usagef("--stream %q, expected a name without spaces, dots, *, > and slashes", config.Stream)
	}
	if config.Replicas < 1 || config.Replicas > 5 {
		return cmdutil.Usagef("--replicas %d, expected 1 to 5", config.Replicas)
	}
	if config.Subject, err = relay.ParseTemplate(c.String("subject")); err != nil {
		return cmdutil.Usagef("--%v", err)
	}
	prefix, err := relay.ParseTemplate(config.Prefix)
	switch {
	case c.Bool("commands") && c.Bool("no-commands"):
		return cmdutil.Usagef("--commands cannot be combined with --no-commands")
	case c.Bool("no-commands"):
		config.Prefix = ""
	case err != nil || prefix.Filter() != config.Prefix:
		return cmdutil.Usagef("--prefix %q, expected one subject token, such as callboard", config.Prefix)
	case c.IsSet("prefix") && !config.Commands:
		config.Note("no commands or tasks are accepted at --prefix %s without --commands", config.Prefix)
	}
	if captured := relay.Captured(config.Subject.Filter(), config.Prefix); captured != "" {
		return cmdutil.Usagef("--subject %q overlaps %s, which is reserved for commands and tasks; use another --subject or --prefix, or --no-commands", c.String("subject"), captured)
	}
	return natsOf(c, &config.NATS)
}

// explainRelay says what to do about why a relay ended.
func explainRelay(config relay.Config, err error) error {
	var refused *callboard.Error
	if errors.As(err, &refused) {
		for _, s := range config.Subscriptions {
			if s.ID == refused.ID {
				return cmdclient.ExplainCondition(s, err)
			}
		}
		return cmdclient.ExplainDial(config.Client, err)
	}
	return err
}

package servecmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/store"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/internal/heaptune"
	"callboard/internal/problem"
	"callboard/internal/rosdef"

	"github.com/urfave/cli/v2"
)

// Serve returns the serve command.
func Serve(env *cmdutil.Env, clipViewer func(fs.FS, *slog.Logger) bridge.ClipViewer) cmdutil.Command {
	return cmdutil.Command{
		Name: "serve", Summary: "run a broker for Player servers, clients and the web UI",
		About: `Connects to the Player servers and ROS bridges given by the configuration and flags.
Serves clients at ws://…/ws, the web UI at /, and /metrics, /healthz, /readyz and /api.
With --gateway, unmodified Player programs can use the robots too. Prints its addresses
when ready.
Flags override the configuration file; --player, --player-cfg and --ros add to it.
SIGHUP reloads the configuration.`,
		Examples: []string{
			"callboard serve --player r0=localhost:6665",
			"callboard serve --listen 127.0.0.1:0 --player r0=lab:6665 --player r1=lab:6666",
			"callboard worlds export cave && callboard serve --player-cfg cave.cfg",
			"callboard worlds export cave && callboard serve --player-cfg a=cave.cfg --player-cfg b=cave.cfg@lab:7000",
			"callboard serve --player r0=lab:6665 --world cave",
			"callboard serve --player r0=lab:6665 --gateway 127.0.0.1:7000",
			"callboard serve --ros ws://robot:8765",
			"callboard serve --config callboard.toml --log-format json",
		},
		Flags: slices.Concat([]cli.Flag{
			cmdconfig.ConfigFlag(),
			&cli.StringFlag{Name: "id", Usage: "`ID` of this broker in the network (default the host name)"},
			&cli.StringFlag{Name: "listen", Usage: "`HOST:PORT` for clients and the web UI; port 0 picks a free one (default 127.0.0.1:8800)"},
			cmdutil.Repeated("player", "a Player server to read, `[NAME=]HOST:PORT` (repeatable); NAME is the robot name (default port-PORT)"),
			cmdconfig.PlayerCfgFlag("read"),
			cmdconfig.ROSFlag("read"),
			cmdconfig.MsgPathFlag(),
			&cli.StringFlag{Name: "world", Usage: "world, .cfg or ROS map `FILE`, or bundled world, of the --player robots, for the floor plan\nand start poses (default that of a .cfg, or the map from the Player servers)"},
			&cli.StringFlag{Name: "gateway", Usage: "`HOST:PORT` of the gateway for Player programs; robots use consecutive ports\n(default none; HOST defaults to 127.0.0.1; port 0 picks free ones)"},
			&cli.StringFlag{Name: "data", Usage: "`DIR` for durable state (default $XDG_STATE_HOME/callboard/ID)"},
		}, cmdutil.LogFlags("info")),
		Run: func(ctx context.Context, c *cli.Context) error {
			if err := refuseFileArgument(c.Args().First()); err != nil {
				return err
			}
			_, logger, err := env.Begin(c, 0, 0, "")
			if err != nil {
				return err
			}
			hangups, stopHangups := env.NotifyHangups()
			defer stopHangups()
			env.Reloads.Store(true)
			settings, plans, err := serveConfiguration(env, c, logger)
			if err != nil {
				return err
			}
			types, err := rosdef.NewLibrary(cmdutil.TextsOf(c, "msg-path"))
			if err != nil {
				return err
			}
			r := &reloader{env: env, flags: c, logger: logger}
			r.plans.Store(plans)
			if env.Host == nil { // simulated brokers share a heap
				heaptune.TuneCollector(settings.Limits.Memory)
			}
			var b *bridge.Bridge
			b, err = bridge.New(bridge.Config{
				Config: settings, Page: env.Page, World: r.plan, ViewClip: clipViewer(env.Page, logger), Stop: ctx.Done(), Logger: logger, Types: types,
				Serves: func() { cmdports.PrintGateway(env, b.GatewayPorts()) }, Host: env.Host,
			})
			switch {
			case errors.Is(err, store.ErrStopped):
				return nil
			case errors.Is(err, store.ErrInUse):
				return fmt.Errorf("%w; each broker needs its own, so choose another with --data DIR", err)
			case cmdports.IsListenTaken(err):
				return cmdports.ListenError(settings.Broker.Listen, err)
			case err != nil:
				return err
			case len(settings.Players) == 0 && len(settings.Neighbours) == 0 && !settings.FindsRobots():
				logger.Warn("no Player server to read; add one with --player NAME=HOST:PORT, or in the configuration")
			}
			if cmdutil.Quick {
				logger.Warn("this is the quick build of make demo, which is slow; run make build for the full binary")
			}
			fmt.Fprintln(env.Stdout, b.URL())
			return r.run(ctx, b, hangups)
		},
	}
}

// serveConfiguration reads the configuration and the worlds that serve's flags name.
func serveConfiguration(env *cmdutil.Env, c *cli.Context, logger *slog.Logger) (*config.Config, *worldmap.Plans, error) {
	players, err := cmdconfig.PlayerFlags(c)
	if err != nil {
		return nil, nil, err
	}
	bridges, err := cmdconfig.ROSFlags(c)
	if err != nil {
		return nil, nil, err
	}
	s, err := cmdconfig.Resolve(env, cmdconfig.BrokerInputs(c, func(s *config.Config) {
		if c.IsSet("data") {
			s.Broker.Data = c.String("data")
		}
		if c.IsSet("gateway") {
			s.Gateway.Listen = c.String("gateway")
		}
		s.Players = append(s.Players, players...)
		s.ROS = append(s.ROS, bridges...)
	}))
	if err != nil {
		return nil, nil, err
	}
	if err := env.Problems(servedWarnings(s)); err != nil {
		return nil, nil, err
	}
	plans, err := worldmap.OfScenario(s, logger)
	return s.Config, &plans, err
}

// refuseFileArgument names the flag for a file that was given without one.
func refuseFileArgument(argument string) error {
	flag, isKnown := map[string]string{".cfg": "--player-cfg", ".toml": "--config"}[filepath.Ext(argument)]
	if !isKnown {
		return nil
	}
	return cmdutil.Usagef("unexpected argument %q; did you mean %s %s?", argument, flag, problem.ShellWord(argument))
}

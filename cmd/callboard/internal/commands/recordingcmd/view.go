package recordingcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/recording/replay"
	"callboard/bridge/robots/judge"
	"callboard/bridge/store"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/timepoint"
	"callboard/cmd/callboard/internal/recordings/viewer"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/internal/heaptune"
	"callboard/internal/safetext"
	"callboard/internal/tempdir"

	"github.com/urfave/cli/v2"
	"golang.org/x/sync/errgroup"
)

// View returns the view command.
func View(env *cmdutil.Env) cmdutil.Command {
	play, at := NewPlayback(), timepoint.Flag()
	return cmdutil.Command{
		Name: "view", Summary: "view recordings in the web UI", Args: "FILE…",
		About: `Replays recordings (Player, CARMEN, ROS bag or MCAP) into a temporary broker and
prints the address of its web UI. Conditions and clients see the robots as if they
were live. Without a recorded world or --world, the scans form the floor plan.

Playback starts immediately unless --paused or --at is set, and loops unless --once is
set. A clip of a rule opens paused at its event. For a clip or a failed run, the web UI
shows the rule, the robots' paths and plots of the rule's values. You can pause, seek
and change the speed. Plots and marks cover the whole recording. NAME=FILE renames the
robot in a file.

The web UI shows the state of the rules in --config, and their outcomes over the whole
recording are printed on stderr. They never command the replay or write clips.`,
		Examples: []string{
			"callboard view run.mcap",
			"callboard view a=monday.log b=tuesday.log --speed 4",
			"callboard view run.mcap --from 20 --to 1m30s --once",
		},
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "listen", Value: cmdconfig.DefaultListen, Usage: "`HOST:PORT` for clients and the web UI; port 0 picks a free one"},
		}, play.flags(), []cli.Flag{
			&cli.GenericFlag{Name: "at", Value: at, Usage: "open paused at `TIME`, which is read as for --from"},
			&cli.StringFlag{Name: "world", Usage: "world, .cfg or ROS map `FILE`, or bundled world, for the floor plan (default the recorded world, or the scans)"},
			&cli.BoolFlag{Name: "once", Usage: "play once instead of looping"},
			cmdutil.Repeated("config", "configuration `FILE` with rules, zones, limits, [proximity] and robot settings (repeatable)"),
			cmdconfig.MsgPathFlag(),
		}, cmdutil.LogFlags("warn")),
		Run: func(ctx context.Context, c *cli.Context) error {
			args, logger, err := env.Begin(c, 1, -1, "FILE")
			if err != nil {
				return err
			}
			if play.bags, err = cmdconfig.ReadBagSettings(env, c); err != nil {
				return err
			}
			data, removeData, err := tempdir.Make("", "view")
			if err != nil {
				return err
			}
			defer removeData()
			play.tempDir = data
			play.pausesAtEnd = true
			r, sources, err := OpenReplay(ctx, env, args, play, !c.Bool("once"), logger)
			defer CloseRuns(sources)
			if err != nil {
				return err
			}
			failure, err := viewer.FirstFailure(sources)
			if err != nil {
				env.Say(env.Stderr, "warning: cannot show the recorded failure: %v", err)
			}
			if at.Value.Set {
				if err := cueAt(ctx, env, r, sources, at.Value); err != nil {
					return err
				}
			} else if failure != nil && failure.Clip && !*play.paused && !c.IsSet("from") && !c.IsSet("to") {
				if err := r.Cue(failure.Times[0]); err != nil {
					env.Say(env.Stderr, "warning: cannot open the clip at its event: %v", err)
				} else {
					env.Say(env.Stderr, "paused at %.3f s, where rule %s became true for %s", failure.Times[0], safetext.Line(failure.Rule), safetext.Line(failure.Robot))
				}
			}
			resolved, err := viewScenario(ctx, env, c, sources)
			if err != nil {
				return err
			}
			maps, err := viewMaps(ctx, env, c.String("world") != "", sources, resolved, logger)
			if err != nil {
				return err
			}
			plans := worldmap.RecordedPlans(sources)
			if c.String("world") != "" {
				plans = nil
			}
			servers, err := ReplayServers(nil, r, maps, "127.0.0.1:0", logger)
			if err != nil {
				return err
			}
			settings, err := cmdconfig.LoadConfig(env, nil, func(s *config.Config) {
				s.Broker.ID, s.Broker.Listen, s.Broker.Data = "view", c.String("listen"), data
				s.Players = replayedPlayers(r, servers)
				resolved.Configure(s)
			})
			if err != nil {
				return errors.Join(err, servers.Close())
			}
			settings.Rules = ShownRules(resolved.Config.Rules)
			heaptune.TuneCollector(settings.Limits.Memory)
			page := viewer.New(r, sources, resolved)
			page.Failure = failure
			topics, err := page.LoadTopics()
			if err != nil {
				return errors.Join(err, servers.Close())
			}
			if bad, ok := errors.AsType[*judge.Problem](page.CheckRules()); ok {
				return errors.Join(cmdresults.WrongRule(bad), servers.Close())
			}
			b, err := bridge.New(bridge.Config{
				Config: settings, Page: env.Page, Recorded: true, Topics: topics, World: plans, Extra: map[string]func() any{"replay": page.State}, Actions: page.Actions(), Stop: ctx.Done(), Logger: logger,
			})
			switch {
			case errors.Is(err, store.ErrStopped):
				return servers.Close()
			case cmdports.IsListenTaken(err):
				return errors.Join(cmdports.ListenError(settings.Broker.Listen, err), servers.Close())
			case err != nil:
				return errors.Join(err, servers.Close())
			}
			fmt.Fprintln(env.Stdout, b.URL())
			stop := replayProgress(env, r, servers)
			defer stop()
			group, running := errgroup.WithContext(ctx)
			group.Go(func() error { return servers.Run(running, r) })
			group.Go(func() error { return b.Run(running) })
			group.Go(func() error { printOutcomes(running, env, page); return nil })
			return group.Wait()
		},
	}
}

// cueAt pauses a replay at the value of --at.
func cueAt(ctx context.Context, env *cmdutil.Env, r *replay.Replay, sources []replay.Source, at timepoint.Value) error {
	points, err := resolvePlayed(ctx, env, sources, timepoint.Bound{Flag: "at", Value: at})
	if err != nil {
		return err
	}
	if err := r.CueAt(points[0]); err != nil {
		return cmdutil.Usagef("--at is @%.3f: %v", *momentOf(points[0], r.First()), err)
	}
	noteOccurrences(env, r, points[0])
	return nil
}

// viewScenario resolves the scenario of view, and warns about the broker keys in --config
// that view does not apply.
func viewScenario(ctx context.Context, env *cmdutil.Env, c *cli.Context, sources []replay.Source) (*scenario.Scenario, error) {
	in := scenario.Inputs{ConfigFiles: cmdconfig.ConfigFiles(c), World: c.String("world"), OtherRobots: true}
	in.Recordings = recordingsOf(sources)
	s, err := cmdconfig.Resolve(env, in)
	if err != nil {
		return nil, err
	}
	var ignored []string
	for _, key := range []string{"broker.listen", "broker.url", "broker.origins", "broker.insecure", "tls.cert", "gateway.listen"} {
		if s.Config.Sets(key) {
			ignored = append(ignored, key)
		}
	}
	if len(s.Config.Tokens) > 0 {
		ignored = append(ignored, "[[token]]")
	}
	if ignored != nil {
		env.Say(env.Stderr, "%s: warning: view ignores %s; it uses only rules, zones, limits, proximity and robot settings", in.ConfigFiles, strings.Join(ignored, ", "))
	}
	unusedRules := s.Config.UnusedRules(replayedRobots(sources))
	unusedTables := scenario.UnusedTableWarnings(ctx, s.Config, in.Recordings, nil)
	return s, env.Problems(slices.Concat(unusedRules, unusedTables))
}

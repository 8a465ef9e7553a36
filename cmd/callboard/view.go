package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/spool"
	"callboard/clients/web"
	"callboard/player/replay"

	"github.com/urfave/cli/v2"
	"golang.org/x/sync/errgroup"
)

func (p *program) view() command {
	play, at := newPlayback(), timestamp()
	return command{
		name: "view", summary: "view recordings in the web UI", args: "FILE…",
		about: `Replays recordings (Player, CARMEN, ROS bag or MCAP) into a temporary broker and
prints the address of its web UI. Conditions and clients see the robots as if they
were live. Without a recorded world or --world, the scans form the floor plan.

Playback starts immediately unless --at is set, and loops unless --once is set. In the
web UI you can pause, seek and change the speed. The timeline marks the matches in
the whole recording. NAME=FILE renames the robot in a file.`,
		examples: []string{
			"callboard view run.mcap",
			"callboard view a=monday.log b=tuesday.log --speed 4",
			"callboard view run.mcap --from 20 --to 1m30s --once",
		},
		flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "listen", Value: defaultListen, Usage: "`HOST:PORT` for clients and the web UI; port 0 picks a free one"},
		}, play.flags(), []cli.Flag{
			&cli.GenericFlag{Name: "at", Value: at, Usage: "open paused at the reading time `T`, in seconds as query and run print it"},
			&cli.StringFlag{Name: "world", Usage: "world or ROS map `FILE`, or bundled world, for the floor plan (default the recorded world, or the scans)"},
			&cli.BoolFlag{Name: "once", Usage: "play once instead of looping"},
			&cli.StringFlag{Name: "config", Usage: "configuration `FILE` with zones and robot settings"},
		}, logFlags("warn")),
		run: func(ctx context.Context, c *cli.Context) error {
			args, logger, err := p.begin(c, 1, -1, "FILE")
			if err != nil {
				return err
			}
			r, sources, err := p.openReplay(ctx, args, play, !c.Bool("once"), logger)
			defer closeRuns(sources)
			if err != nil {
				return err
			}
			if at.v.Set {
				if err := r.Cue(at.v.Seconds); err != nil {
					return usagef("--at %.3f: %v", at.v.Seconds, err)
				}
			}
			robots, err := p.viewedRobots(c.String("config"), c.String("world"), sources)
			if err != nil {
				return err
			}
			maps, err := p.viewMaps(ctx, c.String("world"), sources, robots, logger)
			if err != nil {
				return err
			}
			plans := runPlans(sources)
			if c.String("world") != "" {
				plans = nil
			}
			data, err := os.MkdirTemp("", "callboard-view-")
			if err != nil {
				return err
			}
			defer os.RemoveAll(data)
			servers, err := replayServers(r, maps, "127.0.0.1:0", logger)
			if err != nil {
				return err
			}
			settings, err := p.load("", func(s *config.Config) {
				s.Broker.ID, s.Broker.Listen, s.Broker.Data = "view", c.String("listen"), data
				s.Players = servers.players("")
				robots.configure(s)
			})
			if err != nil {
				return errors.Join(err, servers.close())
			}
			page := &viewed{replay: r, sources: sources, settings: settings, robots: robots}
			b, err := bridge.New(bridge.Config{
				Config: settings, Page: web.FS(), World: plans, Extra: map[string]func() any{"replay": page.state}, Actions: page.actions(), Stop: ctx.Done(), Logger: logger,
			})
			switch {
			case errors.Is(err, spool.ErrStopped):
				return servers.close()
			case isTaken(err):
				return errors.Join(listenError(settings.Broker.Listen, err), servers.close())
			case err != nil:
				return errors.Join(err, servers.close())
			}
			fmt.Fprintln(p.stdout, b.URL())
			stop := p.replayProgress(r, servers)
			defer stop()
			group, running := errgroup.WithContext(ctx)
			group.Go(func() error { return servers.run(running, r) })
			group.Go(func() error { return b.Run(running) })
			return group.Wait()
		},
	}
}

// timestamp is the value of a flag that takes a reading time, with or without @.
func timestamp() *flagValue[replay.Point] {
	return &flagValue[replay.Point]{parse: func(text string) (replay.Point, error) {
		at, err := point().parse("@" + strings.TrimPrefix(text, "@"))
		if err != nil {
			return at, errors.New("expected a reading time in seconds (12.3)")
		}
		return at, nil
	}}
}

// viewedRobots reads the robots' settings from a configuration file, which may be "".
func (p *program) viewedRobots(file, world string, sources []replay.Source) (*recordedRobots, error) {
	settings, problems := config.Load(file, nil)
	if problems.Err() != nil && file != "" {
		return nil, &problemsError{lines: problems.Lines(false)}
	}
	robots, err := newRecordedRobots(settings, world)
	if err != nil {
		return nil, err
	}
	for _, s := range sources {
		robots.add(s.File)
		robots.rename(s.Survey.Robots, s.RobotName)
	}
	return robots, nil
}

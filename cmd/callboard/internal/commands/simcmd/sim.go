package simcmd

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/picture"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"

	"github.com/urfave/cli/v2"
)

// Sim returns the sim command.
func Sim(env *cmdutil.Env) cmdutil.Command {
	pace, duration, robots := cmdutil.Speed(), cmdutil.Seconds(), cmdutil.Count()
	return cmdutil.Command{
		Name: "sim", Summary: "simulate a Stage world and serve it as Player servers", Args: "WORLD|FILE.world|FILE.cfg",
		About: `Simulates a Stage world and serves its robots over the Player protocol. With a .world
file, each top-level position model gets its own port, starting at --listen. Above 256
robots, they share ports and differ by device index. A Player configuration (.cfg)
assigns devices to ports as it does in Player/Stage; unsupported devices are reported.
WORLD is a bundled world; callboard worlds lists them. Without a world, --robots N
generates a swarm. The command prints a line for each port when it is ready.

Without a .cfg, each ranger is also served as a laser (one sensor) or sonar (several
sensors) for programs that do not support rangers. Brokers and record skip these
aliases when they open all devices. Every port also has map:0, the floor plan, and
simulation:0, which lets programs get and set poses, pause, reset and single-step.

With --wander, robots drive autonomously and use their sensors to avoid obstacles.
A robot that receives a command stops wandering until 10 s after the last command.`,
		Examples: []string{
			"callboard sim cave",
			"callboard sim cave --speed max --duration 1m",
			"callboard worlds export cave && callboard sim cave.cfg",
			"callboard worlds export cave && callboard sim cave.cfg --player-port 7000",
			"callboard sim --robots 100 --listen 127.0.0.1:0",
			"callboard sim cave --wander",
			"callboard sim cave --shot cave.png",
		},
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "listen", Value: "127.0.0.1:6665", Usage: "`HOST:PORT` of the first robot, or of devices without a port in a .cfg; port 0 picks free ones"},
			cmdports.PlayerPortFlag(", also those that a .cfg names. Replaces the port of --listen; 0 picks free ones"),
			&cli.GenericFlag{Name: "speed", Value: pace, Usage: "run at `X` times real time, or max (default the world's setting, or 1)"},
			&cli.GenericFlag{Name: "robots", Value: robots, Usage: "use a bundled world with `N` robots"},
			&cli.GenericFlag{Name: "duration", Value: duration, Usage: "stop after this simulated `TIME`; 0 for no limit (default the world's setting, or 0)"},
			&cli.BoolFlag{Name: "wander", Usage: "let robots wander while no client commands them"},
			&cli.BoolFlag{Name: "paused", Usage: "start paused; a client can resume through simulation:0"},
			&cli.Uint64Flag{Name: "seed", Usage: "random seed, a `NUMBER`"},
			playerVersionFlag(),
			&cli.StringFlag{Name: "shot", Usage: "write a picture of the world to `FILE.png` and exit"},
		}, cmdutil.LogFlags("info")),
		Run: func(ctx context.Context, c *cli.Context) error {
			logger, err := env.Logger(c)
			if err != nil {
				return err
			}
			layouts, err := playerVersion(c)
			if err != nil {
				return err
			}
			file, plan, err := worldArgument(env, c, robots.Value)
			if err != nil {
				return err
			}
			if shot := c.String("shot"); shot != "" {
				world, err := sim.New(sim.Config{World: file, Seed: c.Uint64("seed")})
				if err != nil {
					return err
				}
				return picture.Save(world, shot)
			}
			_, moved := cmdports.PlayerPort(c)
			if plan != nil && !moved && c.IsSet("listen") && plan.ignoresPort(c.String("listen")) {
				env.Say(env.Stderr, "warning: the Player configuration names its ports, so --listen sets only the host; move them with --player-port")
			}
			s, err := NewSimulation(SimulationConfig{
				Bind: env.Binder(), File: file, player: plan, seed: c.Uint64("seed"), Listen: cmdports.WithPlayerPort(c, c.String("listen")), moved: moved, plan: true, layouts: layouts, Logger: logger,
				Driver: simdriver.Config{
					Speed: pace.Or(file.Speed), Duration: lasting(duration, file), Wander: c.Bool("wander"), Paused: c.Bool("paused"), Seed: c.Uint64("seed"),
				},
			})
			if err != nil {
				return err
			}
			s.Ports.Print(env)
			err = runSimulation(ctx, env, s)
			if err == nil && ctx.Err() == nil && !duration.Given {
				logger.Info("the simulation reached the world's quit_time; use --duration 0 to run indefinitely", "world", file.File, "simulated", s.lasts)
			}
			return err
		},
	}
}

// runSimulation runs a simulation. It shows people how far one is that ends, or runs as
// fast as it can.
func runSimulation(ctx context.Context, env *cmdutil.Env, s *Simulation) error {
	if s.lasts > 0 || s.speed == 0 {
		done := env.Progress("simulating", true, func(took time.Duration) string {
			return cmdutil.SimulatedText(time.Duration(s.driver.Clock()*float64(time.Second)), s.lasts, took)
		})
		defer done()
	}
	return s.Run(ctx)
}

// lasting is how long a simulation lasts: what was asked for, else the world's
// quit_time, 0 for ever.
func lasting(asked *cmdutil.FlagValue[time.Duration], file *worldfile.World) time.Duration {
	if asked.Given {
		return asked.Value
	}
	return file.QuitTime
}

// worldArgument loads the world that FILE or --robots names, and the plan if
// FILE is a Player configuration.
func worldArgument(env *cmdutil.Env, c *cli.Context, robots int) (*worldfile.World, *playerPlan, error) {
	args, err := cmdutil.Arguments(c, 0, 1, "")
	var file *worldfile.World
	switch {
	case err != nil:
		return nil, nil, err
	case len(args) == 1 && robots > 0:
		return nil, nil, cmdutil.Usagef("FILE and --robots cannot be combined; to put robots on a picture or a ROS map, use callboard init DIR --plan FILE --robots N")
	case len(args) == 1 && strings.EqualFold(filepath.Ext(args[0]), ".cfg"):
		if _, moved := cmdports.PlayerPort(c); moved {
			return loadPlayerPlan(env, scenario.ReadFile, args[0], "") // as a broker reads it, so that the offsets agree
		}
		return loadPlayerPlan(env, scenario.ReadFile, args[0], c.String("listen"))
	case len(args) == 1:
		file, err = cmdconfig.NamedWorld(env, args[0])
	case robots > 0:
		file, err = cmdconfig.Swarm(env, robots)
	default:
		return nil, nil, cmdutil.Usagef("FILE.world missing; expected a file, a bundled world such as cave, or --robots N")
	}
	return file, nil, err
}

package recordingcmd

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/bridge/recording/recorder"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/internal/phrase"
	"callboard/internal/sorting"

	"github.com/urfave/cli/v2"
)

// Record returns the record command.
func Record(env *cmdutil.Env) cmdutil.Command {
	duration, rotateTime, rotateSize, timeout := cmdutil.Seconds(), cmdutil.Seconds(), cmdutil.ByteCount(), cmdutil.Seconds()
	timeout.Value, timeout.Text = 5*time.Second, "5"
	return cmdutil.Command{
		Name: "record", Summary: "record data from Player servers or a broker", Args: "[-- COMMAND…]",
		About: `Records Player servers (--player, --player-cfg) or a broker (--broker) to the file
given by -o. A Player log (.log) can be replayed by Player's readlog driver. It rounds
values to three decimals, which can affect conditions. MCAP (.mcap) stores exact values
and opens in Foxglove and Lichtblick. Both store robot names, device geometry and losses.

The world, zones and settings are saved too, so that query and view need no flags:
inside an MCAP file, or as lab.world.zip next to lab.log.

With a COMMAND, record starts it once it records, and ends when it exits. If the command
fails, record keeps the file and exits with status 1. Ctrl-C and --duration interrupt the
command. Its children end with it. It has no standard input.

With --rotate-size or --rotate-time, recording continues in lab-2.log, lab-3.log and
so on. Each file is self-contained. A crash loses at most the last 0.25 s. The command
prints a line for each completed file. If a recording of a broker ends without any
message, record reports the reason and exits with status 1.

The file names the robots that never answered, and those whose messages were lost. At
its end, a recording of a broker waits for the readings that are in flight. If their
broker is unreachable for 10 s, or you press Ctrl-C while it waits, it marks them as
lost. In all these cases, record keeps the file and exits with status 1.`,
		Examples: []string{
			"callboard record -o lab.log --player r0=localhost:6665",
			"callboard worlds export cave && callboard record -o lab.mcap --player-cfg cave.cfg --duration 10m",
			"callboard record -o lab.mcap --player localhost:6665 --device laser --device 'position*'",
			"callboard record -o lab.mcap --broker ws://127.0.0.1:8800/ws --rotate-size 1GB",
			"callboard record -o lab.mcap --player r0=localhost:6665 -- sleep 2",
		},
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "o", Aliases: []string{"output"}, Usage: "`FILE` to write, .log or .mcap"},
			cmdutil.Repeated("player", "a Player server to record, `[NAME=]HOST:PORT` (repeatable); NAME is the robot name (default port-PORT)"),
			cmdconfig.PlayerCfgFlag("record"),
			cmdconfig.ROSFlag("record"),
			cmdutil.Repeated("config", "configuration `FILE` with Player servers to record, zones and settings (repeatable)"),
		}, recordBrokerFlags(), []cli.Flag{
			cmdutil.Repeated("device", "`PATTERN` of devices to record, such as laser or ranger:0 (repeatable; default all that send data)"),
			&cli.StringFlag{Name: "world", Usage: "world, .cfg or ROS map `FILE`, or bundled world, to save with the recording (default that of --player-cfg)"},
			&cli.GenericFlag{Name: "timeout", Value: timeout, Usage: "exit with status 1 if no Player server answers within this `TIME`"},
			&cli.GenericFlag{Name: "duration", Value: duration, Usage: "exit after this `TIME`"},
			&cli.GenericFlag{Name: "rotate-size", Value: rotateSize, Usage: "start a new file after this `SIZE`, such as 100MB"},
			&cli.GenericFlag{Name: "rotate-time", Value: rotateTime, Usage: "start a new file after this `TIME`"},
			&cli.BoolFlag{Name: "plain", Usage: "omit visualization messages from MCAP"},
		}, cmdutil.LogFlags("warn")),
		Run: func(ctx context.Context, c *cli.Context) error {
			logger, err := env.Logger(c)
			if err != nil {
				return err
			}
			if c.String("o") == "" {
				return cmdutil.Usagef("-o FILE missing, expected the file to write, such as lab.log or lab.mcap")
			}
			command := recordedCommand{words: c.Args().Slice()}
			if err := command.check(); err != nil {
				return err
			}
			devices := cmdutil.TextsOf(c, "device")
			for _, pattern := range devices {
				if _, err := path.Match(pattern, ""); err != nil || pattern == "" {
					return cmdutil.Usagef("--device %q is not a valid pattern, expected a name with optional * and ? wildcards", pattern)
				}
			}
			r := recorder.Config{
				Output: c.String("o"), Plain: c.Bool("plain"), Logger: logger,
				Duration: duration.Value, RotateTime: rotateTime.Value, RotateSize: rotateSize.Value,
				Closed: func(part recorder.Part) { printPart(env, part) }, Answer: timeout.Value,
			}
			settings, err := recordFrom(ctx, env, c, &r, devices)
			if err != nil {
				return err
			}
			var started <-chan struct{}
			if c.IsSet("broker") {
				if started, command.brokerURL, err = recordBroker(ctx, env, c, &r, devices); err != nil {
					return err
				}
			}
			disconnect, err := recordBridges(ctx, env, settings, &r, devices)
			defer disconnect()
			if err != nil {
				return err
			}
			if !strings.EqualFold(path.Ext(r.Output), ".mcap") && scenario.IsEmpty(r.World) {
				r.World = nil // no archive beside the log
			}
			running, err := recorder.New(r)
			if err != nil {
				return err
			}
			if started == nil {
				started = running.Started()
			}
			var commandErr error
			if len(command.words) > 0 {
				err, commandErr = command.runDuring(ctx, env, started, running.Run)
			} else {
				stop := showProgress(env, running)
				err = running.Run(ctx)
				stop()
			}
			if errors.Is(err, recorder.ErrNoAnswer) {
				return fmt.Errorf("%w at %s; is one running there? (callboard sim, or player FILE.cfg)", err, addresses(r.Servers))
			}
			sumUpRecording(env, running.Status(), running.Losses())
			if err == nil && commandErr != nil {
				return fmt.Errorf("the recording is kept, but %w", commandErr)
			}
			if err == nil && len(command.words) > 0 && running.Status().Messages == 0 {
				return fmt.Errorf("nothing was recorded: no robot sent a reading while %s ran", command.words[0])
			}
			if err == nil && c.IsSet("broker") && running.Status().Messages == 0 {
				return explainEmptyRecording(ctx, env, c, logger, running.Status())
			}
			if err == nil && len(running.Losses()) > 0 {
				return errors.New("the recording is kept, but it is incomplete")
			}
			return err
		},
	}
}

// recordFrom fills in where the recording comes from, and what is stored with it. It returns
// the configuration. The caller adds the ROS bridges or the broker as sources.
func recordFrom(ctx context.Context, env *cmdutil.Env, c *cli.Context, r *recorder.Config, devices []string) (*config.Config, error) {
	players, err := cmdconfig.PlayerFlags(c)
	if err != nil {
		return nil, err
	}
	bridges, err := cmdconfig.ROSFlags(c)
	switch {
	case err != nil:
		return nil, err
	case len(players) > 0 && c.IsSet("broker"):
		return nil, cmdutil.Usagef("--player and --broker cannot be combined")
	case len(bridges) > 0 && c.IsSet("broker"):
		return nil, cmdutil.Usagef("--ros and --broker cannot be combined")
	case c.IsSet("config") && c.IsSet("broker"):
		return nil, cmdutil.Usagef("--config and --broker cannot be combined: the broker's own configuration applies")
	case c.IsSet("broker"):
		return config.Default(), nil
	}
	var playerConfigs []string
	for _, player := range players {
		if player.CFG != "" {
			playerConfigs = append(playerConfigs, player.CFG)
		}
	}
	s, err := cmdconfig.Resolve(env, scenario.Inputs{
		ConfigFiles: cmdconfig.ConfigFiles(c), World: c.String("world"), PlayerConfigs: playerConfigs,
		Flags: func(s *config.Config) {
			s.Players = append(s.Players, players...)
			s.ROS = append(s.ROS, bridges...)
		},
	})
	if err != nil {
		return nil, err
	}
	if len(s.Config.Players)+len(s.Config.ROS) == 0 {
		return nil, cmdutil.Usagef("nothing to record, expected --player NAME=HOST:PORT, --player-cfg FILE or --broker URL")
	}
	for _, player := range s.Config.Players {
		if player.ROS != nil {
			continue
		}
		if len(devices) > 0 {
			player.Devices = devices
		}
		r.Servers = append(r.Servers, recorder.Server{
			Dial:    env.Dialer(),
			Address: player.Address, Robot: player.Robot, Robots: player.Robots, World: player.World, Devices: player.Devices,
			Ports: player.Ports, Settings: player.Settings, Simulation: player.Simulation, OpenTimeout: time.Duration(player.OpenTimeout * float64(time.Second)),
		})
	}
	r.World, err = worldmap.Stored(s, r.Logger)
	return s.Config, err
}

// addresses lists where Player servers are.
func addresses(servers []recorder.Server) string {
	var all []string
	for _, s := range servers {
		all = append(all, s.Address)
	}
	sorting.Sort(all)
	return strings.Join(slices.Compact(all), ", ")
}

// printPart prints a file that is complete.
func printPart(env *cmdutil.Env, part recorder.Part) {
	env.ClearLine() // of progress, which goes on below
	fmt.Fprintf(env.Stdout, "%s %d messages %s\n", part.Name, part.Messages, cmdutil.Size(uint64(part.Bytes)))
}

// sumUpRecording prints what is missing in the recording.
func sumUpRecording(env *cmdutil.Env, s recorder.Status, losses []recording.Loss) {
	for _, missing := range []struct {
		n    uint64
		what string
	}{
		{s.Dropped, "were dropped: the disk was too slow"},
		{s.Unwritable, "were skipped: a Player log cannot hold them (an .mcap file can)"},
	} {
		if missing.n > 0 {
			fmt.Fprintf(env.Stderr, "callboard record: %s %s\n", phrase.Plural(int(missing.n), "message"), missing.what)
		}
	}
	for _, loss := range recording.DescribeLosses(losses) {
		fmt.Fprintf(env.Stderr, "callboard record: warning: %s\n", loss)
	}
}

// progressEvery is how often progress is shown.
const progressEvery = 500 * time.Millisecond

// showProgress shows on a terminal how a recording goes, until it is stopped.
func showProgress(env *cmdutil.Env, r *recorder.Recorder) (stop func()) {
	begun := time.Now()
	before, at := r.Status(), begun
	return env.StatusLine(progressEvery, func(now time.Time) string {
		s := r.Status()
		rate := float64(s.Messages-before.Messages) / now.Sub(at).Seconds()
		before, at = s, now
		return progressLine(s, rate, now.Sub(begun))
	})
}

// progressLine is how a recording goes, in one line.
func progressLine(s recorder.Status, rate float64, elapsed time.Duration) string {
	line := fmt.Sprintf("%s  %s  %d messages  %.0f/s  %s  %d of %s up",
		s.Name, cmdutil.Size(uint64(s.Bytes)), s.Messages, rate, elapsed.Truncate(time.Second), s.Up, phrase.Plural(s.Robots, "robot"))
	if s.Dropped > 0 {
		line += fmt.Sprintf("  %d DROPPED (slow disk)", s.Dropped)
	}
	if s.Lost > 0 {
		line += fmt.Sprintf("  %d lost", s.Lost)
	}
	return line
}

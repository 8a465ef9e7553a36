package recordingcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/timepoint"
	"callboard/cmd/callboard/internal/scenarios/check"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/internal/connlimit"
	"callboard/internal/phrase"
	"callboard/internal/safetext"
	"callboard/player/server"

	"github.com/urfave/cli/v2"
)

// Replay returns the replay command.
func Replay(env *cmdutil.Env) cmdutil.Command {
	play := NewPlayback()
	return cmdutil.Command{
		Name: "replay", Summary: "serve a recording as Player servers", Args: "FILE…",
		About: `Serves recordings (Player, CARMEN, ROS bag or MCAP) over the Player protocol, like
Player's readlog driver. Each recorded server keeps its geometry and, unless --listen
is set, its port. The command prints a line for each port when it is ready.

Playback starts when a Player program opens a device. Under a broker, it starts with the
first subscription, rule, recorder, or gateway or ROS program, or at once with --loop.
"callboard send ROBOT pause off" ends that wait. With --paused, nothing else does.
At the end, the command names the robots that nobody read, and the servers stay up.
Playback restarts when all devices are closed and one is reopened. Player clients can
play, pause and rewind through the device log:0 on any port.

Multiple files share one timeline. NAME=FILE renames the robot in a file, or adds the
prefix NAME- if the file has several robots. Data before --from is still read, so
starting late in a large file takes longer.`,
		Examples: []string{
			"callboard replay run.log",
			"callboard replay run.log --listen 127.0.0.1:0 --speed max --paused",
			"callboard replay run.mcap --from 20 --to 1m30s --loop",
			"callboard replay run.mcap --paused --write-config robots.toml",
			"callboard replay a=monday.log b=tuesday.log.gz --listen 127.0.0.1:6665",
		},
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "listen", Usage: "`HOST:PORT` of the first Player server; port 0 picks free ones (default 127.0.0.1\nand the ports of the recording)"},
		}, play.flags(), []cli.Flag{
			&cli.BoolFlag{Name: "loop", Usage: "restart at the end of the recording"},
			cmdutil.Repeated("write-config", "write the robots, worlds, zones and settings to `FILE`, for serve --config; repeat to divide the worlds among brokers"),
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
			play.awaitsConsumer = !c.Bool("loop")
			r, sources, err := OpenReplay(ctx, env, args, play, c.Bool("loop"), logger)
			defer CloseRuns(sources)
			if err != nil {
				return err
			}
			servers, err := ReplayServers(env.Binder(), r, worldmap.Recorded(sources, logger), c.String("listen"), logger)
			if err != nil {
				return err
			}
			if paths := cmdutil.TextsOf(c, "write-config"); len(paths) == 0 {
				warnOfProximitySettings(sources, logger)
			} else if err := writeReplayConfigs(env, paths, sources, replayedPlayers(r, servers)); err != nil {
				return errors.Join(fmt.Errorf("--write-config: %w", err), servers.Close())
			}
			servers.Print(env)
			stop := replayProgress(env, r, servers)
			defer stop()
			return servers.Run(ctx, r)
		},
	}
}

// playback is the part of a run that is played, and how fast.
type playback struct {
	pace     *cmdutil.FlagValue[float64]
	from, to *cmdutil.FlagValue[timepoint.Value]
	bags     cmdconfig.BagSettings
	paused   *bool
	tempDir  string // for the temporary files of bags; "": the system's

	awaitsConsumer bool // see replay.Config
	pausesAtEnd    bool // see replay.Config
}

// NewPlayback returns the defaults of the playback flags.
func NewPlayback() playback {
	return playback{pace: cmdutil.Speed(), from: timepoint.Flag(), to: timepoint.Flag(), paused: new(bool)}
}

func (b playback) flags() []cli.Flag {
	return []cli.Flag{
		&cli.GenericFlag{Name: "speed", Value: b.pace, Usage: "play at `X` times the recorded speed, or max to match the slowest client (default 1)"},
		&cli.GenericFlag{Name: "from", Value: b.from, Usage: "start at `TIME`: " + timepoint.Usage},
		&cli.GenericFlag{Name: "to", Value: b.to, Usage: "stop at `TIME`, which is read as for --from"},
		&cli.BoolFlag{Name: "paused", Destination: b.paused, Usage: "wait at the start; resume with: callboard send ROBOT pause off"},
	}
}

// OpenReplay makes the replay of some files. The sources are to be closed, after an error too.
func OpenReplay(ctx context.Context, env *cmdutil.Env, files []string, b playback, loop bool, logger *slog.Logger) (*replay.Replay, []replay.Source, error) {
	sources, err := OpenRuns(ctx, env, files, b.bags, b.tempDir)
	if err != nil {
		return nil, sources, err
	}
	for i := range sources {
		sources[i].SharesTopics = true
	}
	bounds, err := resolvePlayed(ctx, env, sources, timepoint.Bound{Flag: "from", Value: b.from.Value}, timepoint.Bound{Flag: "to", Value: b.to.Value})
	if err != nil {
		return nil, sources, err
	}
	r, err := replay.New(replay.Config{Sources: sources, Speed: b.pace.Or(1), From: bounds[0], To: bounds[1], Loop: loop, PausesAtEnd: b.pausesAtEnd, Paused: *b.paused, AwaitsConsumer: b.awaitsConsumer, Logger: logger})
	if err != nil {
		return nil, sources, err
	}
	for _, bound := range bounds {
		noteOccurrences(env, r, bound)
	}
	return r, sources, nil
}

// OpenRuns opens recorded runs and looks at what is in them.
func OpenRuns(ctx context.Context, env *cmdutil.Env, args []string, settings cmdconfig.BagSettings, tempDir string) ([]replay.Source, error) {
	var sources []replay.Source
	byName := map[string][]*recording.File{}
	for _, arg := range args {
		name, path := namedFile(arg)
		file, err := bags.OpenWithTempDir(path, tempDir)
		if err != nil {
			return sources, fileError(path, err)
		}
		file.Until(ctx)
		settings.Apply(file, name)
		sources = append(sources, replay.Source{File: file, Name: name})
		byName[name] = append(byName[name], file)
	}
	for _, files := range byName {
		bags.Join(files...)
		recording.JoinParts(files...)
	}
	sources = slices.DeleteFunc(sources, func(s replay.Source) bool {
		if s.File.IsEmptyLastPart() {
			s.File.Close()
		}
		return s.File.IsEmptyLastPart()
	})
	for i, s := range sources {
		file := s.File
		survey, err := surveyFile(ctx, env, file)
		if err != nil {
			return sources, err
		}
		if err := playable(env, file, survey); err != nil {
			return sources, err
		}
		sources[i].Survey = survey
		for _, guess := range bags.Guesses(file) {
			env.Say(env.Stderr, "%v", guess)
		}
		for _, topic := range file.Objects() {
			fmt.Fprintf(env.Stderr, "callboard replay: %s: warning: %s\n", file.Name(), check.ObjectsOnly(topic))
		}
	}
	return sources, nil
}

// CloseRuns closes the files of the sources.
func CloseRuns(sources []replay.Source) {
	for _, s := range sources {
		s.File.Close()
	}
}

// namedFile takes NAME=FILE apart; a file of that whole name goes first.
func namedFile(arg string) (name, path string) {
	before, after, found := strings.Cut(arg, "=")
	if _, err := os.Stat(arg); err == nil || !found || before == "" || after == "" {
		return "", arg
	}
	return before, after
}

// fileError words that a file cannot be opened.
func fileError(path string, err error) error {
	if errors.Is(err, fs.ErrNotExist) && !recording.IsBag(path) {
		return fmt.Errorf("%s: %s", path, cmdutil.NoFile(path, err))
	}
	if info, is := os.Stat(path); is == nil && info.IsDir() && !recording.IsBag(path) {
		return fmt.Errorf("%s is a directory; expected a recording file or a ROS bag folder", path)
	}
	return err
}

// surveyFile finds out what is in a recorded run; that takes its time with a large
// one, so people are told.
func surveyFile(ctx context.Context, env *cmdutil.Env, file *recording.File) (*recording.Survey, error) {
	tell := func(int64) {}
	if env.Terminal(env.Stderr) {
		begun := time.Now()
		tell = func(offset int64) {
			if time.Since(begun) > time.Second {
				env.ClearLine()
				fmt.Fprintf(env.Stderr, "scanning %s: %s", safetext.Line(file.Name()), megabytes(offset))
			}
		}
		defer env.ClearLine()
	}
	return file.Survey(ctx, tell)
}

func megabytes(n int64) string { return fmt.Sprintf("%.0f MB", float64(n)/1e6) }

// ReplayServers makes a Player server for each of the recording.
func ReplayServers(bind cmdutil.BindFunc, r *replay.Replay, maps worldmap.Maps, listen string, logger *slog.Logger) (cmdports.PlayerServers, error) {
	var servers cmdports.PlayerServers
	if listen == "" {
		if err := samePorts(r); err != nil {
			return nil, err
		}
	}
	limit := connlimit.New(connlimit.Limits{})
	for i, port := range r.Ports() {
		socket, err := listenRecorded(bind, listen, i, port.Recorded)
		if err != nil {
			return nil, errors.Join(err, servers.Close())
		}
		drivers := worldmap.WithMap(port, maps)
		made, err := server.New(server.Config{
			Listener: socket, Drivers: drivers, Clock: port.Clock, Limit: limit, Logger: logger,
			WriteTimeout: replayWriteTimeout,
		})
		if err != nil {
			return nil, errors.Join(err, socket.Close(), servers.Close())
		}
		servers = append(servers, cmdports.RobotPort{Server: made, Address: socket.Addr().String(), Robots: port.Robots, Devices: port.RobotDevices()})
	}
	return servers, nil
}

// replayWriteTimeout is how long a client may take no byte: with --speed max it
// then holds the replay back, which is told, and is not thrown out.
const replayWriteTimeout = time.Hour

// samePorts refuses two Player servers that had the same port, on different
// machines or in different files.
func samePorts(r *replay.Replay) error {
	seen := map[uint32]*replay.Port{}
	for _, p := range r.Ports() {
		if other := seen[p.Recorded]; other != nil {
			return fmt.Errorf("%s and %s were recorded from Player servers with the same port, %d; assign new ports with --listen HOST:PORT (consecutive ports; port 0 picks free ones)",
				strings.Join(other.Robots, " "), strings.Join(p.Robots, " "), p.Recorded)
		}
		seen[p.Recorded] = p
	}
	return nil
}

// listenRecorded listens for the i-th Player server: where listen says, or on
// the port that it was recorded from.
func listenRecorded(bind cmdutil.BindFunc, listen string, i int, recorded uint32) (net.Listener, error) {
	if listen != "" {
		return cmdports.ListenNext(bind, listen, i, false)
	}
	if recorded == 0 || recorded > math.MaxUint16 {
		return nil, fmt.Errorf("the recording has the invalid port %d; choose one with --listen HOST:PORT", recorded)
	}
	return cmdports.ListenNext(bind, net.JoinHostPort("127.0.0.1", strconv.FormatUint(uint64(recorded), 10)), 0, false)
}

// replayProgress shows on a terminal how a replay goes, until it is stopped. Elsewhere it reports only the end.
func replayProgress(env *cmdutil.Env, r *replay.Replay, s cmdports.PlayerServers) (stop func()) {
	if !env.Terminal(env.Stderr) {
		return reportReplayEnd(env, r)
	}
	before, at := r.Progress(), time.Now()
	return env.StatusLine(progressEvery, func(now time.Time) string {
		after := r.Progress()
		pace := (after.At - before.At).Seconds() / now.Sub(at).Seconds()
		before, at = after, now
		clients := 0
		for _, port := range s {
			clients += port.Server.Stats().Clients
		}
		return replayLine(after, pace, clients)
	})
}

// replayLine is how a replay goes, in one line.
func replayLine(at replay.Progress, pace float64, clients int) string {
	where := fmt.Sprintf("%s of %s", at.At.Round(100*time.Millisecond), at.Length.Round(100*time.Millisecond))
	how := "waiting for a client to open a device"
	switch {
	case at.Ended:
		how = "finished"
	case at.AwaitsConsumer:
		how = "waiting for a subscription"
	case at.Started && !at.Playing:
		how = "paused"
	case at.Started:
		how = fmt.Sprintf("%.3g times as fast as recorded", max(0, pace))
	}
	return fmt.Sprintf("%s  %s  %s  %s", where, how, phrase.Plural(int(at.Messages), "message"), phrase.Plural(clients, "client"))
}

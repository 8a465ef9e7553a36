package recordingcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"slices"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/viewer"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/internal/connlimit"
	"callboard/internal/tempdir"
	"callboard/player/server"

	"golang.org/x/sync/errgroup"
)

// Limits of the broker that shows one clip.
const (
	clipViewerMemory      = 64 << 20 // bytes
	clipViewerConnections = 256
)

// ClipViewer returns a bridge.Config.ViewClip that works like view. It opens no socket, so it
// can neither reach a robot nor be reached without the broker's token checks.
func ClipViewer(webUI fs.FS, logger *slog.Logger) bridge.ClipViewer {
	return func(ctx context.Context, clip bridge.ClipView) error {
		// The file's warnings and the replay's events would read as the live broker's.
		env, quiet := &cmdutil.Env{Stdout: io.Discard, Stderr: io.Discard, Getenv: os.Getenv}, slog.New(slog.DiscardHandler)
		play := NewPlayback()
		play.pausesAtEnd = true
		r, sources, err := OpenReplay(ctx, env, []string{clip.Path}, play, false, quiet)
		defer CloseRuns(sources)
		if err != nil {
			return err
		}
		about, err := viewer.FirstFailure(sources)
		if about == nil {
			return cmp.Or(err, errors.New("the clip has lost its index"))
		}
		if err := r.Cue(about.Cue); err != nil {
			return err
		}
		resolved, err := cmdconfig.Resolve(env, scenario.Inputs{Recordings: []scenario.Recording{{File: sources[0].File, Robots: sources[0].Survey.Robots, Name: sources[0].RobotName}}})
		if err != nil {
			return err
		}
		maps, err := viewMaps(ctx, env, false, sources, resolved, logger)
		if err != nil {
			return err
		}
		var servers cmdports.PlayerServers
		pipes := map[string]*connlimit.Pipe{}
		for i, port := range r.Ports() {
			address, pipe := fmt.Sprintf("clip:%d", i+1), connlimit.NewPipe()
			made, err := server.New(server.Config{Listener: pipe, Drivers: worldmap.WithMap(port, maps), Clock: port.Clock, Logger: quiet, WriteTimeout: replayWriteTimeout})
			if err != nil {
				return err
			}
			pipes[address] = pipe
			servers = append(servers, cmdports.RobotPort{Server: made, Address: address, Robots: port.Robots, Devices: port.RobotDevices()})
		}
		data, removeData, err := tempdir.Make("", "clip")
		if err != nil {
			return err
		}
		defer removeData()
		settings, err := cmdconfig.LoadConfig(env, nil, func(s *config.Config) {
			s.Broker.ID, s.Broker.Data, s.Beacon.Announce = "clip", data, false
			s.Players = servers.Players("")
			resolved.Configure(s)
			s.Limits.Memory, s.Limits.Disk, s.Limits.Connections = clipViewerMemory, clipViewerMemory, clipViewerConnections
		})
		if err != nil {
			return err
		}
		// Other rules may need inputs that the clip does not have.
		settings.Rules = slices.DeleteFunc(ShownRules(clip.Rules), func(r config.Rule) bool { return r.Name != about.Rule || r.When != about.When })
		for i := range settings.Rules {
			settings.Rules[i].Robots = []string{about.Robot}
		}
		page := viewer.New(r, sources, resolved)
		page.Failure = about
		b, err := bridge.New(bridge.Config{
			Config: settings, Listener: clip.Listener, Page: webUI, Recorded: true, World: worldmap.RecordedPlans(sources),
			Extra: map[string]func() any{"replay": page.State}, Actions: page.Actions(), Stop: ctx.Done(),
			Dial: func(ctx context.Context, address string) (net.Conn, error) {
				if pipes[address] == nil {
					return nil, errors.New("the clip has no such Player server")
				}
				return pipes[address].Dial(ctx)
			},
		})
		if err != nil {
			return err
		}
		group, running := errgroup.WithContext(ctx)
		group.Go(func() error { return servers.Run(running, r) })
		group.Go(func() error { return b.Run(running) })
		return group.Wait()
	}
}

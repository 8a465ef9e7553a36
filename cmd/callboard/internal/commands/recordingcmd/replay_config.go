package recordingcmd

import (
	"log/slog"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/scenario"
)

// replayedPlayers returns the servers of a replay in their recorded worlds.
func replayedPlayers(r *replay.Replay, servers cmdports.PlayerServers) []config.Player {
	players := servers.Players("")
	for i, port := range r.Ports() {
		players[i].World = port.World
	}
	return players
}

func recordingsOf(sources []replay.Source) (all []scenario.Recording) {
	for _, s := range sources {
		all = append(all, scenario.Recording{File: s.File, Robots: s.Survey.Robots, Name: s.RobotName})
	}
	return all
}

// writeReplayConfigs carries out --write-config.
func writeReplayConfigs(env *cmdutil.Env, paths []string, sources []replay.Source, players []config.Player) error {
	resolved, err := cmdconfig.Resolve(env, scenario.Inputs{Recordings: recordingsOf(sources)})
	if err != nil {
		return err
	}
	return resolved.WriteBrokerFiles(paths, players)
}

// warnOfProximitySettings names the recordings whose ticks differ from those of an unconfigured broker.
func warnOfProximitySettings(sources []replay.Source, logger *slog.Logger) {
	for _, s := range sources {
		if s.File.Format() == recording.Bag { // it has no scenario, and finding its map is slow
			continue
		}
		world, _ := s.File.World() // worldmap.Recorded reports the error
		if stored, _ := scenario.Read(s.File.Name(), world); stored != nil && stored.Proximity != (config.Proximity{}) {
			logger.Warn("the recording has [proximity] settings; pass them to the broker with --write-config", "file", s.File.Name())
		}
	}
}

package recordingcmd

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"callboard/bridge/recording/replay"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/scanmap"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/player/floorplan"
)

// viewMaps returns the maps of the sources: the world file if there is one, else
// the recorded worlds, else the accumulated scans.
func viewMaps(ctx context.Context, env *cmdutil.Env, givenWorld bool, sources []replay.Source, resolved *scenario.Scenario, logger *slog.Logger) (worldmap.Maps, error) {
	if givenWorld {
		maps := worldmap.Maps{}
		for _, source := range sources {
			if err := maps.AddWorld(source, resolved.World, worldmap.NameOf(resolved.World.File, sources[0].Survey)); err != nil {
				return nil, err
			}
		}
		return maps, nil
	}
	maps := worldmap.Recorded(sources, logger)
	if len(maps) > 0 {
		return maps, nil
	}
	maps, err := scanMaps(ctx, env, sources, resolved)
	if err != nil && ctx.Err() == nil {
		logger.Warn("cannot draw the recorded scans", slog.Any("error", err))
		err = nil
	}
	return maps, err
}

// scanMaps draws a map for each world that has scans with a pose.
func scanMaps(ctx context.Context, env *cmdutil.Env, sources []replay.Source, resolved *scenario.Scenario) (worldmap.Maps, error) {
	var files []search.Source
	byWorld := map[string]*scanmap.Map{}
	byRobot := map[string]*scanmap.Map{}
	unnamed := worldmap.NameOf("scans", sources[0].Survey)
	for _, source := range sources {
		files = append(files, search.Source{File: source.File, Name: source.RobotName})
		for _, robot := range source.Survey.Robots {
			if robot.World == "" && worldmap.NamesWorlds(source.Survey) {
				continue // a map would put it into that map's world
			}
			world := cmp.Or(robot.World, unnamed)
			if byWorld[world] == nil {
				byWorld[world] = &scanmap.Map{}
			}
			byRobot[source.RobotName(robot.Name)] = byWorld[world]
		}
	}
	s, err := scanmap.Search(byRobot, files, resolved.Annotate)
	if err != nil {
		return nil, err
	}
	defer env.Progress("drawing the scans", true, func(took time.Duration) string {
		read, all := s.Consumed()
		return cmdutil.BytesText(read, all, took)
	})()
	if _, err := s.Run(ctx); err != nil {
		return nil, err
	}
	drivers := map[*scanmap.Map]*floorplan.Driver{}
	for world, scans := range byWorld {
		plan := scans.Plan()
		if len(plan.Outlines) == 0 {
			continue
		}
		plan.World = world
		driver, err := floorplan.NewDriver(plan)
		if err != nil {
			return nil, err
		}
		drivers[scans] = driver
	}
	maps := worldmap.Maps{}
	for robot, scans := range byRobot {
		maps[robot] = drivers[scans]
	}
	return maps, nil
}

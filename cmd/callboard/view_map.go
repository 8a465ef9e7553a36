package main

import (
	"context"
	"log/slog"
	"time"

	"callboard/bridge/search"
	"callboard/cmd/callboard/internal/scanmap"
	"callboard/cmd/callboard/internal/scenario"
	"callboard/cmd/callboard/internal/worldmap"
	"callboard/player/floorplan"
	"callboard/player/replay"
)

// viewMaps returns the maps of the sources: the world file if there is one, else
// the recorded worlds, else the accumulated scans.
func (p *program) viewMaps(ctx context.Context, givenWorld bool, sources []replay.Source, resolved *scenario.Scenario, logger *slog.Logger) (worldmap.Maps, error) {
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
	scans, err := p.scanMap(ctx, sources, resolved)
	if err != nil && ctx.Err() == nil {
		logger.Warn("cannot draw the recorded scans", slog.Any("error", err))
		err = nil
	}
	for _, source := range sources {
		for _, robot := range source.Survey.Robots {
			// The scans are drawn in one frame, and a map would put the other worlds' robots into it.
			if robot.World == source.Survey.Robots[0].World {
				maps[source.RobotName(robot.Name)] = scans
			}
		}
	}
	return maps, err
}

// scanMap returns nil if the sources have no scan with a pose.
func (p *program) scanMap(ctx context.Context, sources []replay.Source, resolved *scenario.Scenario) (*floorplan.Driver, error) {
	var files []search.Source
	for _, s := range sources {
		files = append(files, search.Source{File: s.File, Name: s.RobotName})
	}
	var scans scanmap.Map
	s, err := scans.Search(files, resolved.Annotate)
	if err != nil {
		return nil, err
	}
	defer p.progress("drawing the scans", true, func(took time.Duration) string {
		read, all := s.Consumed()
		return bytesText(read, all, took)
	})()
	if _, err := s.Run(ctx); err != nil {
		return nil, err
	}
	plan := scans.Plan()
	if len(plan.Outlines) == 0 {
		return nil, nil
	}
	plan.World = worldmap.NameOf("scans", sources[0].Survey)
	return floorplan.NewDriver(plan)
}

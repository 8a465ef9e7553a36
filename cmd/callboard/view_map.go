package main

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"callboard/bridge/search"
	"callboard/cmd/callboard/internal/scanmap"
	"callboard/cmd/callboard/internal/scenario"
	"callboard/cmd/callboard/internal/worldmap"
	"callboard/player/floorplan"
	"callboard/player/replay"
)

// viewMaps returns a map for each source: the world file if there is one, else
// the recorded worlds, else the accumulated scans.
func (p *program) viewMaps(ctx context.Context, givenWorld bool, sources []replay.Source, resolved *scenario.Scenario, logger *slog.Logger) ([]*floorplan.Driver, error) {
	var shared *floorplan.Driver
	var err error
	if givenWorld {
		shared, err = worldmap.OfWorld(resolved.World, sources[0].Survey)
	} else if maps := worldmap.Recorded(sources, logger); slices.ContainsFunc(maps, func(m *floorplan.Driver) bool { return m != nil }) {
		return maps, nil
	} else if shared, err = p.scanMap(ctx, sources, resolved); err != nil && ctx.Err() == nil {
		logger.Warn("cannot draw the recorded scans", slog.Any("error", err))
		err = nil
	}
	return slices.Repeat([]*floorplan.Driver{shared}, len(sources)), err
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

package main

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"callboard/bridge/search"
	"callboard/cmd/callboard/internal/scanmap"
	"callboard/player/floorplan"
	"callboard/player/replay"
	"callboard/sim"
)

// viewMaps returns a map for each source: the world file if there is one, else
// the recorded worlds, else the accumulated scans.
func (p *program) viewMaps(ctx context.Context, world string, sources []replay.Source, robots *recordedRobots, logger *slog.Logger) ([]*floorplan.Driver, error) {
	var shared *floorplan.Driver
	var err error
	if world != "" {
		shared, err = p.fileMap(world, worldNameOf(world, sources[0].Survey))
	} else if maps := runMaps(sources, logger); slices.ContainsFunc(maps, func(m *floorplan.Driver) bool { return m != nil }) {
		return maps, nil
	} else if shared, err = p.scanMap(ctx, sources, robots); err != nil && ctx.Err() == nil {
		logger.Warn("cannot draw the recorded scans", slog.Any("error", err))
		err = nil
	}
	return slices.Repeat([]*floorplan.Driver{shared}, len(sources)), err
}

func (p *program) fileMap(file, name string) (*floorplan.Driver, error) {
	loaded, _, err := p.namedWorld(file)
	if err != nil {
		return nil, err
	}
	world, err := sim.New(sim.Config{World: loaded})
	if err != nil {
		return nil, err
	}
	return worldMap(name, world)
}

// scanMap returns nil if the sources have no scan with a pose.
func (p *program) scanMap(ctx context.Context, sources []replay.Source, robots *recordedRobots) (*floorplan.Driver, error) {
	var files []search.Source
	for _, s := range sources {
		files = append(files, search.Source{File: s.File, Name: s.RobotName})
	}
	var scans scanmap.Map
	s, err := scans.Search(files, robots.annotate)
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
	plan.World = worldNameOf("scans", sources[0].Survey)
	return floorplan.NewDriver(plan)
}

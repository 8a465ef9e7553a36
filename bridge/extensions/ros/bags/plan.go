package bags

import (
	"encoding/json"
	"errors"
	"io"

	"callboard/bridge/extensions/ros/toplayer"
	"callboard/bridge/recording"
	"callboard/internal/problem"
	"callboard/player/floorplan"
)

// readPlan makes a floor plan of the bag's last valid OccupancyGrid, which is
// the most complete one of a mapping run.
func (b *bag) readPlan() (*recording.World, error) {
	v, err := b.view(false)
	if err != nil || v.layout.World == "" {
		return nil, err
	}
	in, err := b.acquire()
	if err != nil {
		return nil, err
	}
	defer b.release(in)
	v.choose(in, func(t *toplayer.Topic) bool { return t.Use == toplayer.FloorPlan })
	var last *floorplan.Grid
	var invalid error
	for b.ctx.Err() == nil {
		switch m, err := in.Next(); {
		case err == io.EOF && last == nil:
			return nil, invalid
		case err == io.EOF:
			return planWorld(v.layout.World, last.Trace())
		case errors.As(err, new(*problem.Problem)): // the main pass reports it
		case err != nil:
			return nil, err
		default:
			if info, cells, err := toplayer.Grid(m.Data, m.Topic.Encoding); err != nil {
				invalid = undecodable(in, m, err)
			} else {
				last = &floorplan.Grid{Info: info, Cells: cells}
			}
		}
	}
	return nil, b.ctx.Err()
}

// planWorld stores a plan in the form that a broker serves.
func planWorld(name string, p floorplan.Plan) (*recording.World, error) {
	type outline struct {
		Points [][2]float64 `json:"points"`
		Closed bool         `json:"closed"`
		Color  string       `json:"color"`
	}
	outlines := make([]outline, len(p.Outlines))
	for i, points := range p.Outlines {
		outlines[i] = outline{Points: points, Color: "#4d4d4d"}
	}
	data, err := json.Marshal(map[string]any{"name": name, "bounds": append(p.Min[:], p.Max[:]...), "outlines": outlines})
	if err != nil {
		return nil, err
	}
	return &recording.World{Files: []recording.WorldFile{recording.PlanFile(name, data)}}, nil
}

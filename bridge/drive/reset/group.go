package reset

import (
	"context"
	"errors"
	"sync"

	"callboard/bridge/drive/sender"
	"callboard/internal/longlock"
	"callboard/subscribe/protocol"
)

// Group is the robots that one broker resets in one world. Its calls must not overlap.
type Group struct {
	robots   []*Robot
	refused  []protocol.RobotResult
	stepping longlock.Mutex
	isPlaced bool
}

// Add adds a robot, whose commands will come from a sender.
func (g *Group) Add(r *Robot, from sender.Sender) {
	r.sender = from
	g.robots = append(g.robots, r)
}

// Refuse adds a robot that cannot be reset.
func (g *Group) Refuse(robot string, err error) {
	g.refused = append(g.refused, protocol.NewRobotResult(robot, nil, err))
}

// each runs a part for all robots that have not failed, at once.
func (g *Group) each(part func(*Robot) error) {
	var running sync.WaitGroup
	for _, r := range g.robots {
		if r.err == nil {
			running.Go(func() { r.err = part(r) })
		}
	}
	running.Wait()
}

// Stop calls stop for each robot, and returns how many have stopped.
func (g *Group) Stop(ctx context.Context, stop func(ctx context.Context, robot string) error) (stopped int) {
	g.each(func(r *Robot) error { return r.noteUnreached(stop(ctx, r.Name)) })
	for _, r := range g.robots {
		if r.err == nil {
			stopped++
		}
	}
	return stopped
}

// Place puts the robots and other models back. All are placed before any is nudged, because one may
// stand on another's start. Driven robots are placed again at the end, because they leave at once.
// It returns the simulated time in s of the last placement.
func (g *Group) Place(ctx context.Context, models Models) (placedAt float64, warnings []string) {
	g.isPlaced = true
	g.each(func(r *Robot) error {
		if !r.Start.isBuiltIn() {
			r.watchStop(ctx)
		}
		return nil
	})
	stopOpening := g.openGrippers(ctx)
	var placing sync.WaitGroup
	if models != NoModels {
		own, byServer := g.simulations()
		placing.Go(func() { warnings = putModelsBack(ctx, models, own, byServer) })
	}
	g.each(func(r *Robot) error {
		if r.Start.isBuiltIn() && r.Simulation.isPaused(ctx) {
			r.stepping = &g.stepping
		}
		return r.place(ctx)
	})
	placing.Wait()
	stopOpening()
	g.each(func(r *Robot) error { return r.confirm(ctx) })
	g.each(func(r *Robot) error {
		if !r.isDriven {
			return nil
		}
		return r.place(ctx)
	})
	for _, r := range g.robots {
		placedAt = max(placedAt, r.placedAt)
	}
	return placedAt, warnings
}

// simulations returns the models of the robots, and one robot of each simulation device.
func (g *Group) simulations() (own map[string]bool, byServer map[string]*Robot) {
	own = map[string]bool{}
	byServer = map[string]*Robot{}
	for _, r := range g.robots {
		own[r.Start.Model] = true
		if r.err == nil {
			byServer[r.Server] = r
		}
	}
	return own, byServer
}

func putModelsBack(ctx context.Context, models Models, own map[string]bool, byServer map[string]*Robot) (warnings []string) {
	for _, r := range byServer {
		if err := r.Simulation.putBack(ctx, r.Start, models, own); err != nil {
			warnings = append(warnings, "other models were not put back: "+err.Error())
		}
	}
	return warnings
}

// Finish awaits each robot's first reading of a trial, and returns the results.
func (g *Group) Finish(ctx context.Context, trial uint32) []protocol.RobotResult {
	g.each(func(r *Robot) error {
		if !g.isPlaced {
			return errors.New("it was stopped, but not placed")
		}
		first, err := r.await(ctx, func(next Reading) bool { return next.Trial >= trial && !next.IsResetting })
		if err != nil || !r.isDriven {
			return err
		}
		return r.confirmDriven(first)
	})
	results := g.refused
	for _, r := range g.robots {
		results = append(results, r.result())
	}
	return results
}

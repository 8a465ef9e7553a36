package reset

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/bridge/config"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

// Simulation sends a request to the simulation device of a robot.
type Simulation func(ctx context.Context, subtype uint8, request, reply any) error

// Start is where a robot begins.
type Start struct {
	Model    string
	Pose     player.Transform // in the frame of its parent
	Odometry player.Transform
	IsGPS    bool // the odometry follows the pose
	// World has the other models. It is nil for callboard sim, which puts its models back by itself.
	World *config.StartWorld
}

func (s Start) isBuiltIn() bool { return s.World == nil }

// AskStart asks callboard sim for the start of the position model with an ordinal, or with 0 for that
// of a name. It returns nil if the simulation cannot tell.
func (s Simulation) AskStart(ctx context.Context, model string, ordinal uint32) (*Start, error) {
	request := property(model, iface.PropertyStart, nil)
	request.Index = ordinal
	var reply iface.SimulationPropertyReq
	err := s(ctx, iface.ReqSimulationGetProperty, request, &reply)
	if errors.As(err, new(*client.NackError)) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	start, err := iface.ParseModelStart(reply.Value)
	if err != nil {
		return nil, fmt.Errorf("the simulator's start pose is malformed: %w", err)
	}
	return &Start{Model: iface.GoString(reply.Name), Pose: transform(start.Pose), Odometry: transform(start.Odometry)}, nil
}

func transform(p iface.Pose2D) player.Transform { return player.Transform{X: p.Px, Y: p.Py, Yaw: p.Pa} }

func property(model, name string, value []byte) *iface.SimulationPropertyReq {
	return &iface.SimulationPropertyReq{Name: iface.CString(model), Prop: iface.CString(name), Value: value}
}

func (s Simulation) set(ctx context.Context, model, name string, value []byte) error {
	return s(ctx, iface.ReqSimulationSetProperty, property(model, name, value), nil)
}

// locate returns a model's pose, and the simulated time in s.
func (s Simulation) locate(ctx context.Context, model string) (pose player.Transform, time float64, err error) {
	var reply iface.SimulationPose3DReq
	err = s(ctx, iface.ReqSimulationGetPose3D, &iface.SimulationPose3DReq{Name: iface.CString(model)}, &reply)
	return player.Transform{X: reply.Pose.Px, Y: reply.Pose.Py, Yaw: reply.Pose.Pyaw}, reply.Simtime / 1e6, err
}

// isPaused reports whether the simulation is a paused callboard sim.
func (s Simulation) isPaused(ctx context.Context) bool {
	var reply iface.SimulationPropertyReq
	err := s(ctx, iface.ReqSimulationGetProperty, property("", "paused", make([]byte, 4)), &reply)
	return err == nil && slices.ContainsFunc(reply.Value, func(b byte) bool { return b != 0 })
}

func (s Simulation) step(ctx context.Context) error {
	return s.set(ctx, "", "step", binary.LittleEndian.AppendUint32(nil, 1))
}

// SetResetting reports to callboard sim that a reset lasts for at most a time. 0 ends the reset.
func (s Simulation) SetResetting(ctx context.Context, lifetime time.Duration) error {
	return s.set(ctx, "", iface.PropertyResetting, binary.LittleEndian.AppendUint32(nil, uint32(lifetime.Milliseconds())))
}

// putBack places the selected models of the world that a start belongs to, except those in skipped.
func (s Simulation) putBack(ctx context.Context, start Start, selected Models, skipped map[string]bool) error {
	switch {
	case start.isBuiltIn() && selected == AllModels:
		return s.set(ctx, "", iface.PropertyStartWorld, nil)
	case start.isBuiltIn():
		return s.set(ctx, "", iface.PropertyStartObjects, nil)
	}
	models := start.World.Models
	failed := make([]string, len(models))
	room := make(chan struct{}, maxRequests)
	var placing sync.WaitGroup
	for i, model := range models {
		if skipped[model.Name] || model.IsRobot && selected != AllModels {
			continue
		}
		room <- struct{}{}
		placing.Go(func() {
			defer func() { <-room }()
			if s.putModelBack(ctx, model) != nil {
				failed[i] = model.Name
			}
		})
	}
	placing.Wait()
	if failed = slices.DeleteFunc(failed, func(name string) bool { return name == "" }); len(failed) > 0 {
		return fmt.Errorf("the simulation did not place %.200s", strings.Join(failed, ", "))
	}
	return nil
}

// maxRequests bounds the requests for other models that are in flight.
const maxRequests = 256

// putModelBack skips a model that has not moved, because Stage would draw even a floor plan again.
func (s Simulation) putModelBack(ctx context.Context, model config.StartModel) error {
	pose, _, err := s.locate(ctx, model.Name)
	if err != nil || (Reading{}).explains(model.Pose, pose, 0) {
		return err
	}
	to := iface.Pose2D{Px: model.Pose.X, Py: model.Pose.Y, Pa: model.Pose.Yaw}
	return s(ctx, iface.ReqSimulationSetPose2D, &iface.SimulationPose2DReq{Name: iface.CString(model.Name), Pose: to}, nil)
}

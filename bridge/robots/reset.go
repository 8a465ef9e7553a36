package robots

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"callboard/bridge/drive/reset"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// connectTime is how long a reset waits for a robot's server, as other commands do.
const connectTime = 2 * time.Second

// surveyReset lists the robots, and examines those that a step selects.
func (r *Robots) surveyReset(ctx context.Context, step reset.Step) []reset.Member {
	names := r.Commandable()
	members := make([]reset.Member, len(names))
	var examining sync.WaitGroup
	for i, name := range names {
		members[i].Name = name
		one := r.find(name)
		if one == nil {
			members[i].Refusal = reset.Refusal(noRobot(name))
			continue
		}
		examining.Go(func() {
			if (protocol.Command{Robot: step.Pattern}).Matches(name) {
				_, err := one.findStart(ctx)
				members[i].Refusal = reset.Refusal(err)
			}
			members[i].World = one.session.worldName()
			members[i].IsSimulated = one.session.isLiveSimulation()
		})
	}
	examining.Wait()
	for _, name := range r.Published() {
		if one := r.find(name); one != nil {
			members = append(members, reset.Member{Name: name, World: one.session.worldName(), IsPublished: true})
		}
	}
	return members
}

func (s *session) isReplay() bool {
	_, hasLog := s.replayLog(nil)
	return s.owner.config.Recorded || s.server.isReplay || hasLog && s.client.Native()
}

// isLiveSimulation reports whether the session's readings have trials.
func (s *session) isLiveSimulation() bool {
	if s.client == nil || s.server.ROS != nil || s.isReplay() {
		return false
	}
	return s.simulated.Load() || slices.ContainsFunc(s.robots, func(r *robot) bool {
		return slices.ContainsFunc(piloted{r}.Devices(), (*player.Device).Simulated)
	})
}

// findStart returns where the robot begins, or why it cannot be reset.
func (r *robot) findStart(ctx context.Context) (*reset.Start, error) {
	s := r.session
	select {
	case <-s.stands.passed():
	case <-time.After(connectTime):
	case <-ctx.Done():
	}
	devices := piloted{r}.Devices()
	base := player.Base(devices)
	switch {
	case s.isReplay():
		return nil, fail(protocol.Conflict, "%s is a recording; reset works only in Stage and callboard sim", r.name)
	case !r.isUp():
		return nil, fail(protocol.Unavailable, "%s is away, and was not reset", r.name)
	case !s.isLiveSimulation():
		return nil, fail(protocol.Conflict, "%s is not simulated; reset works only in Stage and callboard sim", r.name)
	case base == nil || base.Interf != player.InterfacePosition2D:
		return nil, fail(protocol.NotFound, "%s has no device of interface position2d, so it cannot be reset", r.name)
	}
	settings := s.server.Settings[r.name]
	model := cmp.Or(settings.Model, r.name)
	if s.client.Native() && s.simulated.Load() {
		start, err := reset.Simulation(r.pilot.RequestSimulation).AskStart(ctx, model, base.Annotation.Ordinal)
		if err != nil {
			return nil, fail(protocol.Unavailable, "%s: the simulation did not report its start pose: %v", r.name, err)
		}
		if start != nil {
			return start, nil
		}
	}
	known := settings.Start
	if known == nil || known.World == nil {
		return nil, fail(protocol.NotFound, "%s: the broker does not know its start pose; start the broker with --player-cfg FILE.cfg, which names the world file", r.name)
	}
	return &reset.Start{Model: model, Pose: known.Pose, Odometry: known.Odometry, IsGPS: known.GPS, World: known.World}, nil
}

// resetWatch passes the readings of a robot's base to a reset.
type resetWatch struct {
	base     device
	readings reset.Readings
}

// beginReset makes the motions of all senders but one wait, until endReset.
func (r *robot) beginReset(ctx context.Context, senderID string) (*reset.Robot, error) {
	start, err := r.findStart(ctx)
	if err != nil {
		return nil, err
	}
	base := player.Base(piloted{r}.Devices())
	if base == nil {
		return nil, fail(protocol.Unavailable, "%s is away, and was not reset", r.name)
	}
	watch := &resetWatch{base: device{base.Interf, base.Index}}
	r.resetWatch.Store(watch)
	r.pilot.SetResetter(senderID)
	s := r.session
	var grippers []player.Addr
	for _, d := range (piloted{r}).Devices() {
		if d.Interf == player.InterfaceGripper {
			grippers = append(grippers, d.Addr)
		}
	}
	return &reset.Robot{
		Name:       r.name,
		Start:      *start,
		Server:     cmp.Or(s.simulation.Load(), s).server.Address,
		Simulation: r.pilot.RequestSimulation,
		Readings:   &watch.readings,
		Do:         r.do,
		Sync:       s.client.Sync,
		Grippers:   grippers,
		Forward:    r.pilot.Forward,
	}, nil
}

func (r *robot) endReset() {
	r.resetWatch.Store(nil)
	r.pilot.SetResetter("")
}

// do passes a command to the pilot. A stall from before a set_pose does not count after it.
func (r *robot) do(ctx context.Context, c protocol.Command) (any, error) {
	result, err := r.pilot.Do(ctx, c)
	if err == nil && (c.Name == "set_pose" || c.Name == "pose") {
		r.session.annotator.Placed(r.name)
	}
	return result, err
}

// observeReset takes a position that has been tested.
func (r *robot) observeReset(d *player.Device, stamp float64, state *iface.Position2DData) {
	watch := r.resetWatch.Load()
	if watch == nil || watch.base != (device{d.Interf, d.Index}) {
		return
	}
	watch.readings.Put(reset.Reading{
		Stamp:       stamp,
		Odometry:    player.Transform{X: state.Pos.Px, Y: state.Pos.Py, Yaw: state.Pos.Pa},
		Speed:       math.Hypot(state.Vel.Px, state.Vel.Py),
		Turn:        math.Abs(state.Vel.Pa),
		IsStalled:   state.Stall != 0 || r.session.annotator.HasOldStall(d.Addr),
		IsPending:   d.Annotation.Pending && d.Annotation.Source == player.SourceSimulation,
		IsResetting: d.Annotation.Resetting,
		Trial:       d.Annotation.Trial,
	})
}

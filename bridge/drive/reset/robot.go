package reset

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/sender"
	"callboard/internal/longlock"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

const (
	// nudgeSpeed, in m/s and rad/s, moves a robot with any drive, so that Stage tests it for a collision.
	// A nudge has no duration, which would cost a write to the store for each robot.
	nudgeSpeed = 1e-6
	// nudgeReadings is how many readings a stall has to clear.
	nudgeReadings = 6
	// attempts is how often a robot is placed before the reset fails.
	attempts = 3
	// sameTime, in s, is below the microsecond that simulators count in.
	sameTime = 1e-7
	// maxSteps bounds the steps of a paused world that wait for one reading.
	maxSteps = 20
)

var errElsewhere = errors.New("it does not stay at its start pose; a plug-in or a program that bypasses the broker may drive it")

// Robot is a robot that is being reset. Its owner sets the exported fields.
type Robot struct {
	Name       string
	Start      Start
	Server     string // robots with the same one share a simulation device
	Simulation Simulation
	Readings   *Readings
	// Do passes a command to the robot's motion owner.
	Do func(context.Context, protocol.Command) (any, error)
	// Sync returns once the readings that the simulator has sent have arrived.
	Sync func(context.Context) error
	// Grippers are the robot's gripper devices.
	Grippers []player.Addr
	// Forward passes a Player message to the robot's motion owner, as Pilot.Forward does.
	Forward func(ctx context.Context, h player.Header, body []byte, answer func(player.Header, []byte, error)) error

	sender   sender.Sender
	stepping *longlock.Mutex  // nil unless the simulation is paused; shared by the world's robots
	placedAt float64          // simulated s, just after the latest placement
	truth    player.Transform // then
	isNudged bool
	isDriven bool    // it moves after a stop, so a plug-in or a program that bypasses the broker drives it
	driving  Reading // that has shown this
	warnings []string
	err      error
}

func (r *Robot) command(ctx context.Context, name string, args ...any) (any, error) {
	return r.Do(sender.With(ctx, r.sender), protocol.Command{Robot: r.Name, Name: name, Args: args})
}

// noteUnreached turns the error of a stop into a warning, if it has missed only the devices of an unreachable port.
func (r *Robot) noteUnreached(err error) error {
	if !errors.Is(err, motion.ErrUnreached) {
		return err
	}
	if warning := strings.TrimPrefix(protocol.ProblemOf(err).Message, r.Name+": "); !slices.Contains(r.warnings, warning) {
		r.warnings = append(r.warnings, warning)
	}
	return nil
}

// place puts the robot at its start. Stage's odometry is set last, so that it keeps nothing of a nudge.
func (r *Robot) place(ctx context.Context) (err error) {
	start := r.Start
	if start.isBuiltIn() {
		err = r.Simulation.set(ctx, start.Model, iface.PropertyStart, nil)
	} else {
		_, err = r.command(ctx, "set_pose", start.Pose.X, start.Pose.Y, start.Pose.Yaw)
	}
	if err == nil && !start.isBuiltIn() && !start.IsGPS {
		_, err = r.command(ctx, "set_odometry", start.Odometry.X, start.Odometry.Y, start.Odometry.Yaw)
	}
	if latest, _, _ := r.Readings.watch(); err == nil && !r.needsNudge(latest) { // else it is placed again
		r.truth, r.placedAt, err = r.Simulation.locate(ctx, start.Model)
	}
	return err
}

func (r *Robot) needsNudge(reading Reading) bool {
	return reading.IsStalled && !r.Start.isBuiltIn() && !r.isNudged && !r.isDriven
}

// confirm follows place. It clears a stall, and places the robot again until a reading shows it at
// its start, or shows that it is driven.
func (r *Robot) confirm(ctx context.Context) error {
	for attempt := 1; !r.isDriven; attempt++ {
		if latest, _, _ := r.Readings.watch(); r.needsNudge(latest) {
			if err := r.clearStall(ctx); err != nil {
				return err
			}
		}
		reading, err := r.await(ctx, func(next Reading) bool { return next.Stamp > r.placedAt+sameTime && !next.IsPending })
		switch {
		case err != nil:
			return err
		case r.needsNudge(reading):
		case reading.isMoving():
			r.markDriven(reading)
		case r.hasStarted(reading):
			return nil
		case attempt >= attempts:
			return errElsewhere
		default:
			if err := r.place(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// hasStarted reports whether the latest placement and a later reading fit a robot that was at its start.
func (r *Robot) hasStarted(reading Reading) bool {
	const placementTime = 0.5 // s that may lie between the placement and placedAt
	seconds := reading.Stamp - r.placedAt + placementTime
	return reading.explains(r.Start.Pose, r.truth, seconds) && reading.explains(r.Start.Odometry, reading.Odometry, seconds)
}

// clearStall nudges the robot, if its motion owner allows that, and places it again.
func (r *Robot) clearStall(ctx context.Context) error {
	const consequence = "; it counts as no collision, and Stage clears it at the next move"
	r.isNudged = true
	result, err := r.command(ctx, "velocity", nudgeSpeed, 0.0, nudgeSpeed)
	if err != nil && ctx.Err() == nil {
		r.warnings = append(r.warnings, "its stall was not cleared ("+protocol.ProblemOf(err).Message+")"+consequence)
		return r.place(ctx)
	}
	_, before, _ := r.Readings.watch()
	reading, err := r.await(ctx, func(next Reading) bool {
		_, count, _ := r.Readings.watch()
		return !next.IsStalled || count >= before+nudgeReadings
	})
	if _, stopErr := r.command(context.WithoutCancel(ctx), "stop"); err != nil || r.noteUnreached(stopErr) != nil {
		return errors.Join(err, stopErr)
	}
	if limited, isLimited := result.(protocol.Limited); reading.IsStalled && isLimited {
		r.warnings = append(r.warnings, fmt.Sprintf("its stall was not cleared (rule %s forbids motion)%s", limited.LimitedBy[0], consequence))
	} else if reading.IsStalled {
		r.warnings = append(r.warnings, "it is still stalled, so something may touch it at its start pose")
	}
	return r.place(ctx)
}

// await returns the first reading that is wanted. It steps a paused world.
func (r *Robot) await(ctx context.Context, isWanted func(Reading) bool) (Reading, error) {
	if r.stepping != nil {
		if err := r.stepUntil(ctx, isWanted); err != nil {
			return Reading{}, err
		}
	}
	for {
		reading, count, changed := r.Readings.watch()
		if count > 0 && isWanted(reading) {
			return reading, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return Reading{}, ctx.Err()
		}
	}
}

func (r *Robot) stepUntil(ctx context.Context, isWanted func(Reading) bool) error {
	r.stepping.Lock()
	defer r.stepping.Unlock()
	for range maxSteps {
		if err := r.Sync(ctx); err != nil {
			return err
		}
		if reading, count, _ := r.Readings.watch(); count > 0 && isWanted(reading) {
			return nil
		}
		if r.Simulation.step(ctx) != nil { // it may have been resumed
			return nil
		}
	}
	return nil
}

// result returns what the sender is told.
func (r *Robot) result() protocol.RobotResult {
	var problem *protocol.Problem
	switch {
	case r.err == nil:
		return protocol.RobotResult{Robot: r.Name, OK: true, Warnings: r.warnings}
	case errors.Is(r.err, context.DeadlineExceeded):
		problem = &protocol.Problem{Code: protocol.Unavailable, Message: r.Name + ": no reading has shown the reset within its ttl; the robot may have been placed"}
	case !errors.As(r.err, &problem):
		problem = &protocol.Problem{Code: protocol.Unavailable, Message: r.Name + ": reset: " + r.err.Error()}
	}
	return protocol.NewRobotResult(r.Name, nil, problem)
}

package callboard

import (
	"context"
	"time"
)

// Velocity is the speed of a robot's base. The zero value stands still.
type Velocity struct {
	Forward  float64 // m/s
	Turn     float64 // rad/s, positive to the left
	Sideways float64 // m/s, positive to the left; most bases cannot
	// Duration ends the velocity after that much of the robot's time. Default: no limit.
	Duration time.Duration
	// Detach lets the velocity continue after the program has ended. Default: the robot then stops.
	Detach bool
}

// Velocity drives a robot, or all that match a pattern, until the next command or the program's end.
// It returns when the broker has confirmed, and does not wait for the Duration.
//
//	err := c.Velocity(ctx, "r0", callboard.Velocity{Forward: 0.3})
func (c *Client) Velocity(ctx context.Context, robot string, v Velocity) error {
	args := []any{v.Forward, v.Sideways, v.Turn}
	if v.Duration != 0 {
		args = append(args, v.Duration.Seconds())
	}
	return c.commandEach(ctx, Command{Robot: robot, Name: "velocity", Args: args, Detach: v.Detach})
}

// Stop ends every motion and goal of a robot, or of all that match a pattern. It overtakes queued commands.
func (c *Client) Stop(ctx context.Context, robot string) error {
	return c.commandEach(ctx, Command{Robot: robot, Name: "stop"})
}

// commandEach sends a command, and fails unless each robot of a pattern confirms it.
func (c *Client) commandEach(ctx context.Context, command Command) error {
	result, err := c.Command(ctx, command)
	if err == nil && command.HasPattern() {
		_, err = requireConfirmed(result)
	}
	return err
}

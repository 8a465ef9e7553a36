// Wall drives r0 until a wall is near, turns, and prints where it is. It then reports
// each robot that comes close to an obstacle, until Ctrl-C.
package main

import (
	"context"
	"fmt"
	"time"

	callboard "callboard/clients/go"
)

func main() { callboard.Main(callboard.Config{}, wall) }

func wall(ctx context.Context, c *callboard.Client) error {
	if err := c.Velocity(ctx, "r0", callboard.Velocity{Forward: 0.3}); err != nil {
		return err
	}
	if _, err := c.WaitUntil(ctx, callboard.Wait{Condition: "laser.front < 0.5", Robot: "r0", Timeout: 30 * time.Second}); err != nil {
		return err
	}
	if err := c.Velocity(ctx, "r0", callboard.Velocity{Turn: 0.5}); err != nil {
		return err
	}
	if err := c.Sleep(ctx, "r0", 2*time.Second); err != nil {
		return err
	}
	if err := c.Stop(ctx, "r0"); err != nil {
		return err
	}
	x, err := c.Read[float64](ctx, "r0", "position.x")
	if err != nil {
		return err
	}
	fmt.Println(x)

	near := callboard.Wait{Condition: "sonar.min < 0.4", Trigger: "rising", Select: map[string]string{"near": "sonar.min"}}
	for match, err := range c.Watch(ctx, near) {
		if err != nil {
			return err
		}
		fmt.Println(match.Robot, match.Values()["near"])
	}
	return nil
}

package robots

import (
	"context"
	"math"

	"callboard/subscribe/protocol"
)

// maxSteps is the most that one step command may ask for.
const maxSteps = 1000

// stepCount returns the argument of a valid step command, and otherwise 0.
func stepCount(c protocol.Command) int {
	if c.Name != "step" || len(c.Args) != 1 {
		return 0
	}
	count, isNumber := c.Args[0].(float64)
	if !isNumber || count != math.Trunc(count) || count > maxSteps {
		return 0
	}
	return int(count)
}

// stepSingly asks for one step at a time. A simulator would finish them all before a limit reached it.
func (r *robot) stepSingly(ctx context.Context, c protocol.Command, count int) (result any, err error) {
	c.Args = nil
	for range count {
		if result, err = r.pilot.Do(ctx, c); err != nil {
			return nil, err
		}
	}
	return result, nil
}

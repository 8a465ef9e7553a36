package robots

import (
	"context"
	"fmt"

	"callboard/subscribe/protocol"
)

// stepCount returns the argument of a valid step command, and otherwise 0.
func stepCount(c protocol.Command) int {
	if c.Name != "step" {
		return 0
	}
	_, args, err := ParseCommand(c)
	if err != nil || len(args) == 0 {
		return 0
	}
	return int(args[0])
}

// stepSingly asks for one step at a time. A simulator would finish them all before a limit reached it.
func (r *robot) stepSingly(ctx context.Context, c protocol.Command, count int) (result any, err error) {
	c.Args = nil
	for done := range count {
		result, err = r.pilot.Do(ctx, c)
		if err != nil && done == 0 {
			return nil, err
		}
		if err != nil {
			problem := protocol.ProblemOf(err)
			return nil, &protocol.Problem{Code: problem.Code, Message: fmt.Sprintf("%s, after %d of %d steps", problem.Message, done, count)}
		}
	}
	return result, nil
}

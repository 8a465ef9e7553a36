package push

import "context"

// Background runs a dialect's job without blocking Receive. Jobs of one lane run in
// order. The session treats the job like a pending command, so it may send commands
// while the session ends.
func (s *session) Background(ctx context.Context, lane string, job func(context.Context)) error {
	return s.later(ctx, "background "+lane, func(any, error) {}, func(ctx context.Context) (any, error) {
		job(ctx)
		return nil, nil
	})
}

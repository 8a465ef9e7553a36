package sets

import (
	"context"

	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/condition"
)

// CountArguments returns how many different arguments of fleet functions each installed key has, if any.
// Safe for concurrent use.
func (ss *Sets) CountArguments(ctx context.Context, stopped <-chan struct{}) (map[api.Handle]int, error) {
	in := &install{marker: make(chan struct{}), arguments: map[api.Handle]int{}}
	queue.Must(ss.installs, in)
	select {
	case <-in.marker:
		return in.arguments, nil
	case <-stopped:
		return nil, queue.ErrStopped
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (d *demand) countArguments(counts map[api.Handle]int) {
	for h, subs := range d.comparing {
		different := map[condition.Argument]bool{}
		for _, sub := range subs {
			for _, a := range sub.Arguments() {
				different[a] = true
			}
		}
		if len(different) > 0 {
			counts[h] = len(different)
		}
	}
}

package node

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"callboard/bridge/internal/transit"
)

// longestTTL is the longest ttl that robots accept.
const longestTTL = time.Hour

var (
	errExpired   = errors.New("it expired before it could be sent")
	errOvertaken = errors.New("a later command of the same client arrived first")
)

// order keeps a client's command to a robot from starting after a later one.
type order struct {
	mu    sync.Mutex
	turns map[[2]string]*turn // by robot and stream
	swept time.Time
}

type turn struct {
	used time.Time        // guarded by order.mu
	busy chan struct{}    // holds a token while a command runs
	last transit.Position // guarded by busy
}

// enter waits for the stream's running command. The caller calls leave once its own
// command has ended.
func (o *order) enter(ctx context.Context, robot string, p transit.Position) (leave func(), err error) {
	if p.Stream == "" {
		return func() {}, nil
	}
	t := o.turn([2]string{robot, p.Stream})
	select {
	case t.busy <- struct{}{}:
	case <-ctx.Done():
		return nil, errExpired
	}
	if p.Precedes(t.last) {
		<-t.busy
		return nil, errOvertaken
	}
	t.last = p
	return func() { <-t.busy }, nil
}

func (o *order) turn(key [2]string) *turn {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Now()
	if now.Sub(o.swept) > time.Minute {
		o.swept = now
		maps.DeleteFunc(o.turns, func(_ [2]string, t *turn) bool { return now.Sub(t.used) > longestTTL })
	}
	if o.turns == nil {
		o.turns = map[[2]string]*turn{}
	}
	if o.turns[key] == nil {
		o.turns[key] = &turn{busy: make(chan struct{}, 1)}
	}
	o.turns[key].used = now
	return o.turns[key]
}

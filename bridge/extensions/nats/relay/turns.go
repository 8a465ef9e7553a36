package relay

import "sync"

// turns runs each robot's commands one at a time, in the order of arrival.
type turns struct {
	mu   sync.Mutex
	last map[string]chan struct{} // by robot; closed when its newest command has ended
}

// take reserves a robot's next turn. The caller must call run once, which waits for
// that turn and then calls f.
func (t *turns) take(robot string) (run func(f func())) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.last == nil {
		t.last = map[string]chan struct{}{}
	}
	previous, own := t.last[robot], make(chan struct{})
	t.last[robot] = own
	return func(f func()) {
		if previous != nil {
			<-previous
		}
		f()
		close(own)
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.last[robot] == own {
			delete(t.last, robot)
		}
	}
}

package sets

import (
	"context"
	"runtime"

	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
)

// waiting are the changes of one key's set, in order, that wait until their
// conditions are compiled. Changes of other keys go before them.
type waiting struct {
	installs []*install
	jobs     int // that are being compiled
}

// job are the conditions of one change that are to be compiled.
type job struct {
	key      *waiting
	install  *install
	failures []api.Input
}

// compileLater has a change's conditions compiled beside the broker's
// goroutine. The changes of its key that follow wait behind it.
func (ss *Sets) compileLater(in *install) {
	w := ss.waiting[in.Handle]
	if w == nil {
		w = &waiting{}
		ss.waiting[in.Handle] = w
	}
	w.installs = append(w.installs, in)
	if in.missing() > 0 {
		w.jobs++
		queue.Must(ss.jobs, &job{key: w, install: in})
	}
}

// compileAll compiles what waits, one condition after the other, until ctx ends.
func (ss *Sets) compileAll(ctx context.Context) {
	for {
		select {
		case <-ss.jobs.Ready:
		case <-ctx.Done():
			return
		}
		for _, j := range queue.Take(ss.jobs, nil) {
			if !ss.compileJob(ctx, j) {
				return
			}
			ss.Later(func() { ss.compiledJob(j) })
		}
	}
}

// compileJob compiles a change's conditions. One that does not compile any more
// is reported and matches nothing. It returns false if ctx has ended.
func (ss *Sets) compileJob(ctx context.Context, j *job) bool {
	for i, program := range j.install.Programs {
		if program != nil {
			continue
		}
		if ctx.Err() != nil {
			return false
		}
		giveWay()
		if failure := j.install.Compile(ss.Matcher, i); failure != nil {
			j.failures = append(j.failures, failure)
		}
	}
	return true
}

// giveWay lets goroutines go on that are ready to. Those that compute beside the
// broker's call it at each subscription: else the broker's, which is ready all the
// time while sets come, would wait up to 10 ms for each of them to be preempted.
func giveWay() { runtime.Gosched() }

// compiledJob takes what has been compiled, in the broker's goroutine: a key's
// changes are carried out once none of them waits.
func (ss *Sets) compiledJob(j *job) {
	if j.install.marker != nil {
		queue.Must(ss.installs, j.install)
		return
	}
	h := j.install.Handle
	if ss.waiting[h] != j.key {
		return // the key has ended meanwhile
	}
	for _, failed := range j.failures {
		ss.Network.Enqueue(failed)
	}
	if j.key.jobs--; j.key.jobs == 0 {
		delete(ss.waiting, h)
		for _, in := range j.key.installs {
			queue.Must(ss.installs, in)
		}
	}
}

// endWaiting lets go of what waits for a key's conditions: the key has ended.
func (ss *Sets) endWaiting(h api.Handle) {
	w := ss.waiting[h]
	if w == nil {
		return
	}
	delete(ss.waiting, h)
	for _, in := range w.installs {
		ss.settle(in)
	}
}

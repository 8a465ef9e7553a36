package sim

// Workers run parts of a step in parallel. The simulator starts no goroutine itself.
type Workers interface {
	// Len is the greatest number of workers. It does not change.
	Len() int
	// Each calls do once for every item from 0 to items-1, and returns when all calls have
	// ended. It uses workers 0 to workers-1, each for one call at a time.
	Each(workers, items int, do func(worker, item int))
}

// raysPerWorker is the least work that pays for waking a thread.
const raysPerWorker = 2000

// scans are the rangers that are due, and what casts their rays.
type scans struct {
	due     []*Ranger
	workers Workers   // nil: the caller of Step does everything
	casters []*caster // by worker
	cast    func(worker, item int)
}

// SetWorkers makes Step cast the rays of rangers on several threads, or with nil on one.
// Readings are identical for any number of workers.
func (w *World) SetWorkers(workers Workers) {
	s := &w.scans
	s.workers, s.casters = workers, []*caster{&w.caster}
	for workers != nil && len(s.casters) < workers.Len() {
		s.casters = append(s.casters, &caster{grid: &w.grid, worker: int32(len(s.casters))})
	}
	s.cast = func(worker, item int) { s.due[item].update(s.casters[worker]) }
	w.grid.resetSights(len(s.casters))
}

// scan updates the rangers that are due. It must be called before a body or pose changes.
// Each ranger only reads the grid and has its own random source, so their order is free.
func (w *World) scan() {
	s := &w.scans
	if len(s.due) == 0 {
		return
	}
	w.grid.rounds++
	rays := 0
	for _, r := range s.due {
		rays += r.prepare()
	}
	if n := min(len(s.casters), rays/raysPerWorker); n > 1 {
		for _, c := range s.casters {
			c.layer = w.caster.layer
		}
		s.workers.Each(n, len(s.due), s.cast)
	} else {
		for _, r := range s.due {
			r.update(&w.caster)
		}
	}
	s.due = s.due[:0]
}

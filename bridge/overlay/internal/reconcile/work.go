package reconcile

// Work lists the robots and states whose belief may differ from the truth, so that reconciling
// costs as much as has changed. A robot that cannot be settled is parked until Retry if it
// waits for news, and paused until Resume if its Pass was interrupted.
type Work struct {
	passes         map[string]*Pass // of each robot that is marked, parked or paused
	marked, parked map[string]bool
	paused         []string // oldest first
	retries        uint64
}

// Settle reconciles a robot, and reports whether that is done.
type Settle func(robot string, pass *Pass) bool

// Mark adds a robot with all its states.
func (w *Work) Mark(robot string) { w.markRobot(robot).needsAll = true }

// MarkState adds one state of a robot.
func (w *Work) MarkState(robot, id string) {
	if pass := w.markRobot(robot); !pass.needsAll {
		put(&pass.marked, id, true)
	}
}

func (w *Work) markRobot(robot string) *Pass {
	put(&w.marked, robot, true)
	if w.passes[robot] == nil {
		put(&w.passes, robot, &Pass{})
	}
	return w.passes[robot]
}

// Retry marks the parked robots, and the states that wait.
func (w *Work) Retry() {
	w.retries++
	for robot := range w.parked { // order does not matter
		w.markRobot(robot)
	}
}

// Do visits the marked robots in order.
func (w *Work) Do(settle Settle) {
	marked := keys(w.marked)
	w.marked = nil
	for _, robot := range marked {
		w.visit(robot, settle)
	}
}

// IsPaused reports whether a robot awaits Resume.
func (w *Work) IsPaused() bool { return len(w.paused) > 0 }

// Resume visits the robot that has been paused for longest.
func (w *Work) Resume(settle Settle) {
	robot := w.paused[0]
	w.paused = w.paused[1:]
	w.passes[robot].isPaused = false
	w.visit(robot, settle)
}

func (w *Work) visit(robot string, settle Settle) {
	pass := w.passes[robot]
	pass.retries = w.retries
	pass.isInterrupted = false
	delete(w.parked, robot)
	isSettled := settle(robot, pass)
	switch {
	case pass.isInterrupted:
		if !pass.isPaused {
			pass.isPaused = true
			w.paused = append(w.paused, robot)
		}
	case !isSettled:
		put(&w.parked, robot, true)
	case !pass.isPaused && !w.marked[robot]:
		delete(w.passes, robot)
	}
	if w.Done() {
		*w = Work{} // maps do not shrink
	}
}

// Done reports whether no robot is marked, parked or paused.
func (w *Work) Done() bool { return len(w.passes) == 0 }

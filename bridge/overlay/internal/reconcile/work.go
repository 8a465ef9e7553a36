package reconcile

// Work lists the robots whose belief may differ from the truth, so that reconciling
// costs as much as has changed.
type Work struct {
	marked, parked map[string]bool
}

// Mark adds a robot.
func (w *Work) Mark(robot string) { put(&w.marked, robot, true) }

// Retry marks the parked robots.
func (w *Work) Retry() {
	for robot := range w.parked { // order does not matter
		w.Mark(robot)
	}
}

// Do settles the marked robots in order, and parks those that cannot be settled yet.
func (w *Work) Do(settle func(robot string) bool) {
	marked := keys(w.marked)
	w.marked = nil
	for _, robot := range marked {
		if delete(w.parked, robot); !settle(robot) {
			put(&w.parked, robot, true)
		}
	}
}

// Done reports whether no robot is marked or parked.
func (w *Work) Done() bool { return len(w.marked)+len(w.parked) == 0 }

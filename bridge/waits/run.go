package waits

import (
	"maps"
	"slices"
	"strings"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/leases"
	"callboard/bridge/robots"
	"callboard/bridge/robots/blind"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// Run is the side of callboard run.
type Run interface {
	// NewReader is that of the run's matcher.
	NewReader(expressions map[string]string) (*subscribe.Reader, *protocol.Problem)
	// Await calls poll now and after each step, in the run's goroutine, until that reports true.
	// Meanwhile the program waits for some robots, and the world advances. It returns after the first call.
	Await(robots []string, poll func(World) bool) error
}

// World is a run between two steps.
type World interface {
	// Steps counts those that the world has made.
	Steps() int64
	// TimeOf returns a robot's time in s since the run began, or for "" the run's.
	TimeOf(robot string) float64
	IsOver() bool
	Has(robot string) bool
	HasRead(robot string) bool
	Read(robot string, x *subscribe.Reader) (subscribe.Present, error)
	// IsDriving reports whether a velocity of the program moves a robot.
	IsDriving(robot string) bool
	// TakeEnded returns the program's velocities that have ended since the last call.
	TakeEnded() []leases.Velocity
}

// runState belongs to the run's goroutine, apart from finished, which Set.mu guards.
type runState struct {
	reviewedAt       int64            // a step
	readAt           int64            // a step
	read             map[readKey]bool // in that step
	hasFinishedWatch bool             // the end of the run has finished one
	finished         []*wait          // of reads; the run's goroutine cannot end a session
}

type readKey struct{ robot, expression string }

// ErrEnded answers a call after the last step.
var ErrEnded = fail(protocol.CodeEnded, "the run is over")

func (s *Set) askInRun(w *wait, answer clientapi.Answer) {
	w.mu.Lock()
	w.pending = answer
	w.mu.Unlock()
	_ = s.config.Run.Await(w.spec.Robots, func(world World) bool { return s.poll(w, world) }) // it fails only once the connection is closed
}

// poll answers a wait's open request if that is due, and reports whether it has none left.
func (s *Set) poll(w *wait, world World) bool {
	s.reviewOthers(w, world)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.pending == nil {
		return true
	}
	if w.spec.Once && !w.isRead() && w.cursor.Clock.Time == nil && s.run.repeat(strings.Join(w.spec.Robots, " "), "until "+w.spec.Condition, world.Steps()) {
		w.heldAt = new(world.Steps())
	}
	w.followWorld(world)
	s.review(w, world.IsDriving)
	w.logBlindness()
	followsTheEnd := s.run.hasFinishedWatch && !w.wasPolled // or a loop around a watch would never end
	w.wasPolled = true
	if world.IsOver() && (w.spec.Once || w.isSleep() || followsTheEnd) {
		w.failWith(ErrEnded)
	} else if world.IsOver() && w.fault == nil {
		w.isOver = true
		s.run.hasFinishedWatch = true
	}
	isHeld := w.heldAt != nil && *w.heldAt == world.Steps() && !world.IsOver()
	if isHeld || !w.hasNews() && w.warnings == nil {
		return false
	}
	w.answer(time.Time{})
	return w.pending == nil // a read may have asked again
}

// reviewOthers follows a step, or a command, for the waits whose programs are in the body of their loop.
func (s *Set) reviewOthers(polled *wait, world World) {
	for _, v := range world.TakeEnded() {
		if v.Interruption != "" {
			s.interruptions.add(protocol.Interrupted{Robot: v.Robot, Reason: v.Interruption})
		}
	}
	if s.run.reviewedAt == world.Steps() {
		return
	}
	s.run.reviewedAt = world.Steps()
	s.mu.Lock()
	all := slices.Collect(maps.Values(s.open))
	s.mu.Unlock()
	for _, w := range all {
		w.mu.Lock()
		if w != polled && w.pending == nil && w.cursor.Clock.Time != nil {
			w.followWorld(world)
		}
		w.mu.Unlock()
	}
}

// followWorld ends a wait that is blind, or whose time has passed.
func (w *wait) followWorld(world World) {
	for _, robot := range w.spec.Robots {
		if world.HasRead(robot) {
			w.noteRead(robot)
		}
	}
	for _, robot := range w.awaitedRobots() {
		w.noteLook(robot, world.HasRead(robot), false) // a run reports blindness after each step
	}
	w.reviewBlindness(world.IsDriving)
	w.isUnknown = w.firstNamed() != "" && !world.Has(w.firstNamed())
	w.cursor.Clock.count(subscribe.RobotClock{Time: world.TimeOf(w.firstNamed()), IsKnown: true}, 0)
	if w.spec.Timeout != nil && w.cursor.Clock.hasReached(*w.spec.Timeout) && (world.Steps() > 0 || w.isSleep()) {
		w.timeOut()
	}
}

func (s *Set) readInRun(m protocol.Read, answer clientapi.Answer) error {
	s.closeFinishedReads()
	x, problem := s.config.Run.NewReader(m.Select)
	if problem != nil {
		return problem
	}
	if spec := x.Subscription(); spec != nil {
		return s.readByWaitInRun(m, &clientapi.NeedsSubscription{Subscription: *spec}, answer)
	}
	var askedAt *float64
	return s.config.Run.Await([]string{m.Robot}, func(world World) bool {
		if askedAt == nil {
			askedAt = new(world.TimeOf(m.Robot))
		}
		if world.IsOver() {
			answer(nil, ErrEnded)
			return true
		}
		if s.run.isRepeated(m, world.Steps()) {
			return false
		}
		present, err := world.Read(m.Robot, x)
		if err != nil {
			answer(nil, err)
			return true
		}
		if present.Lack.Cause != "" && present.IsUnsettled && world.TimeOf(m.Robot)-*askedAt < blind.Allowance.Seconds() {
			return false
		}
		s.run.noteRead(m, world.Steps())
		answer(robots.ResultOfRead(m.Robot, x, present))
		return true
	})
}

func (s *Set) readByWaitInRun(m protocol.Read, needed *clientapi.NeedsSubscription, answer clientapi.Answer) error {
	if err := s.awaitUnreadStep(m); err != nil {
		return err
	}
	w, err := s.findOrOpen(waitForRead(m.Robot, needed))
	if err != nil {
		return err
	}
	var take clientapi.Answer
	take = func(waited any, fault error) {
		result, isFinal, err := resultOfWait(w, waited, fault)
		if !isFinal {
			w.pending = take // poll holds the lock
			return
		}
		s.mu.Lock()
		s.run.finished = append(s.run.finished, w)
		s.mu.Unlock()
		answer(result, err)
	}
	s.askInRun(w, take)
	return nil
}

// awaitUnreadStep returns once the world has made a step, if the read repeats one of the present step.
func (s *Set) awaitUnreadStep(m protocol.Read) error {
	reached := make(chan error, 1)
	err := s.config.Run.Await([]string{m.Robot}, func(world World) bool {
		switch {
		case world.IsOver():
			reached <- ErrEnded
		case s.run.isRepeated(m, world.Steps()):
			return false
		default:
			s.run.noteRead(m, world.Steps())
			reached <- nil
		}
		return true
	})
	if err != nil {
		return err
	}
	select {
	case err := <-reached:
		return err
	case <-s.ctx.Done():
		return s.ctx.Err()
	}
}

// closeFinishedReads ends their sessions at a point that the program determines, so that runs repeat.
func (s *Set) closeFinishedReads() {
	s.mu.Lock()
	finished := s.run.finished
	s.run.finished = nil
	s.mu.Unlock()
	for _, w := range finished {
		s.end(w, true)
	}
}

// isRepeated reports whether the program has read all these expressions in the present step.
func (r *runState) isRepeated(m protocol.Read, step int64) bool {
	for _, expression := range m.Select {
		if r.readAt != step || !r.read[readKey{m.Robot, expression}] {
			return false
		}
	}
	return true
}

func (r *runState) noteRead(m protocol.Read, step int64) {
	for _, expression := range m.Select {
		r.repeat(m.Robot, expression, step)
	}
}

// repeat notes a question, and reports whether the program has asked it before in the present step.
func (r *runState) repeat(robot, expression string, step int64) bool {
	if r.readAt != step || r.read == nil {
		r.readAt = step
		r.read = map[readKey]bool{}
	}
	key := readKey{robot, expression}
	isRepeated := r.read[key]
	r.read[key] = true
	return isRepeated
}

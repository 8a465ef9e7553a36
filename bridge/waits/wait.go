package waits

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/leases"
	"callboard/subscribe/protocol"
)

// The subscriptions that end a live wait.
const (
	timerID    = "timer"    // becomes true at the timeout
	deadlineID = "deadline" // likewise for each robot, but it begins at a new reading
	markerID   = "marker"   // is made once the counted time has passed, so its first state follows the earlier matches
)

// wait is one open wait. Its fields below mu belong to that.
type wait struct {
	spec     protocol.Wait
	number   uint64 // among those of its Set
	conn     uint64 // at the broker
	changed  chan struct{}
	hasTimer chan struct{} // holds one: a timer has named the robot whose clock counts, or has rung
	stop     func()        // ends its goroutines

	mu         sync.Mutex
	cursor     cursor
	inbox      inbox
	pending    clientapi.Answer // of the open request; nil: there is none
	isWelcomed bool
	blindness  blindness
	warnings   []string // that the client has yet to get
	fault      error    // follows the inbox
	isOver     bool     // likewise: its time has passed
	returned   []string // the robots of which the client has yet to learn that they were away
	isUnknown  bool     // no broker knew the robot of its clock at the last look
	hasMarker  bool
	marks      marks
	pace       pace
	timed      []string // the other robots that have a timer
	onFault    func()   // is called when the client gets the fault; nil: nothing is
	wasPolled  bool     // in a run
	heldAt     *int64   // in a run, the step at which it may not answer
}

func newWait(spec protocol.Wait, from cursor, number uint64) *wait {
	w := &wait{spec: spec, cursor: from, number: number, marks: newMarks(from.Num), pace: pace{rate: 1}, changed: make(chan struct{}, 1), hasTimer: make(chan struct{}, 1), stop: func() {}}
	w.inbox.keepsLatest = spec.Keep == protocol.KeepLatest && (spec.Trigger == "" || spec.Trigger == protocol.TriggerEvery)
	if w.cursor.Clock.Robot == "" {
		w.cursor.Clock.Robot = w.firstNamed()
	}
	return w
}

// hello returns the message that begins or resumes the wait's session.
func (w *wait) hello(broker string, hasTimer bool) protocol.Hello {
	m := protocol.Hello{Client: "wait-" + w.spec.Name, Attachment: &w.spec.Attachment, Session: w.cursor.Session, Term: w.cursor.Terms[broker], Seen: maps.Clone(w.cursor.Seen)}
	if m.Session != "" {
		m.Num = w.inbox.received(w.cursor.Num)
	}
	if !w.isSleep() && !w.spec.End {
		own := w.spec.Subscription
		own.ID = protocol.WaitID
		own.Initial = own.Initial || w.spec.Once && !own.Messages
		m.Subscriptions = append(m.Subscriptions, own)
	}
	if hasTimer && w.spec.Timeout != nil && !w.spec.End {
		const leastTime = 0.001 // s, so that the latest readings are tested first
		timer := trueAfter(timerID, w.spec.Robots, max(*w.spec.Timeout, leastTime))
		m.Subscriptions = append(m.Subscriptions, timer)
		if !w.isSleep() && !w.hasOneRobot() {
			m.Subscriptions = append(m.Subscriptions, deadlineOf(timer))
		}
	}
	return m
}

// trueAfter returns a subscription whose state becomes true after some seconds of each robot's time.
func trueAfter(id string, robots []string, seconds float64) protocol.Subscription {
	return protocol.Subscription{
		ID: id, Condition: "true", Robots: robots, Trigger: protocol.TriggerChange, Initial: true,
		For: seconds, Select: map[string]string{"none": "0"},
	}
}

// deadlineOf returns a subscription that matches once for each robot, at most one reading after its timer.
func deadlineOf(timer protocol.Subscription) protocol.Subscription {
	timer.ID = deadlineID
	timer.Trigger = protocol.TriggerRising
	timer.Initial = false
	return timer
}

func (w *wait) hasOneRobot() bool { return len(w.spec.Robots) == 1 && w.firstNamed() != "" }

func (w *wait) isSleep() bool { return w.spec.Condition == "" }

func (w *wait) covers(robot string) bool { return leases.Wait{Robots: w.spec.Robots}.Covers(robot) }

// firstNamed returns a robot that the wait names exactly, or "".
func (w *wait) firstNamed() string {
	if i := slices.IndexFunc(w.spec.Robots, func(name string) bool { return !protocol.IsPattern(name) }); i >= 0 {
		return w.spec.Robots[i]
	}
	return ""
}

// hasEnded reports whether nothing more is added to the inbox.
func (w *wait) hasEnded() bool { return w.fault != nil || w.isOver }

// failWith ends the wait, unless it has ended.
func (w *wait) failWith(err error) {
	if !w.hasEnded() {
		w.fault = err
	}
}

// timeOut ends the wait at its timeout.
func (w *wait) timeOut() {
	isUnheard := len(w.cursor.HasRead) == 0 && w.firstNamed() != "" && !w.isSleep()
	switch {
	case w.isSleep() && w.isUnknown && len(w.cursor.HasRead) == 0:
		w.failWith(fail(protocol.NotFound, "no robot is named %q", w.firstNamed()))
	case isUnheard:
		w.failWith(fail(protocol.CodeTimeout, "%s has sent no reading within %g s", w.firstNamed(), *w.spec.Timeout))
	case w.spec.Once:
		w.failWith(fail(protocol.CodeTimeout, "`%s` has not matched within %g s%s", w.spec.Condition, *w.spec.Timeout, w.blindness.remark()))
	case w.fault == nil:
		w.isOver = true
	}
}

// noteRead takes a robot that has sent a reading.
func (w *wait) noteRead(robot string) {
	if w.spec.Names(robot) {
		w.cursor.HasRead[robot] = true
	}
}

// hasNews reports whether an open request should be answered now.
func (w *wait) hasNews() bool { return w.inbox.isReady() || w.hasEnded() }

// answer replies to the open request. now is zero in a run.
func (w *wait) answer(now time.Time) {
	reply := w.pending
	w.pending = nil
	if w.returned != nil {
		w.warnings = append(w.warnings, fmt.Sprintf("`%s` was not tested for %s during an outage, so matches may be missing", w.spec.Condition, listRobots(w.returned)))
		w.returned = nil
	}
	matches, firstArrived := w.inbox.take(w.cursor.Num)
	if matches == nil && w.fault != nil && w.warnings == nil {
		if w.onFault != nil {
			w.onFault()
		}
		reply(nil, w.fault)
		return
	}
	result := protocol.WaitResult{Cursor: w.cursor.text(), Matches: matches, Warnings: w.warnings, Done: w.isOver && w.fault == nil && w.inbox.matches == 0}
	w.warnings = nil
	if matches != nil && !now.IsZero() && !w.inbox.keepsLatest {
		result.Age = math.Round(now.Sub(firstArrived).Seconds()*1e3) / 1e3
	}
	if w.spec.Timeout != nil {
		result.Left = new(max(0, *w.spec.Timeout-w.cursor.Clock.Elapsed))
	}
	reply(result, nil)
}

func fail(code protocol.Code, format string, args ...any) error {
	return &protocol.Problem{Code: code, Message: fmt.Sprintf(format, args...)}
}

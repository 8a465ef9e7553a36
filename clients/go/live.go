package callboard

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"callboard/subscribe/protocol"
)

const (
	stepIdle  = 150 * time.Millisecond // after which a step is due, even without notifications
	stepQuiet = 10 * time.Millisecond  // without a notification, which completes a step
)

// live is Steps against a live broker. It forms steps from the readings as they arrive.
type live struct {
	client  *Client
	drive   *drive
	started time.Time
	reader  sync.WaitGroup
	cancel  context.CancelFunc // of the reader; nil while none runs
	arrived chan struct{}      // cap 1: the replay has a whole step
	room    chan struct{}      // cap 1: the reader may have room again

	mu       sync.Mutex
	reading  context.Context // of the reader; nil while none runs
	replay   replay
	pending  map[string]arrival
	arrivals uint64
	skipped  uint64
	err      error
}

type arrival struct {
	number       uint64
	notification *Notification
}

func newLive(c *Client, first []*Notification) *live {
	l := &live{
		client: c, drive: newDrive(c), started: time.Now(), pending: map[string]arrival{},
		arrived: make(chan struct{}, 1), room: make(chan struct{}, 1),
	}
	c.mu.Lock()
	l.replay.received = c.handledNums()
	c.mu.Unlock()
	for _, n := range first {
		l.take(n)
	}
	return l
}

// step sends the queued commands, and waits for the next step.
func (l *live) step(ctx context.Context) (*Step, error) {
	if _, _, err := l.state(); err != nil {
		return nil, err
	}
	if l.cancel == nil {
		l.enter(ctx)
	}
	l.client.mu.Lock()
	batch, err := l.client.lockstep.takeBatch()
	l.client.mu.Unlock()
	if err != nil {
		return nil, err
	}
	l.drive.turn(batch, l.silent())
	for due := time.Now().Add(stepIdle); ; {
		if l.hasWholeStep() {
			return l.finish(), nil
		}
		before, _, _ := l.state()
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-l.arrived:
			continue
		case <-time.After(stepQuiet):
		}
		switch arrivals, pending, err := l.state(); {
		case err != nil:
			return nil, err
		case arrivals != before && l.isReplaying(): // more of the timestamp may follow
			due = time.Now().Add(stepIdle)
		case pending && arrivals == before, !time.Now().Before(due):
			return l.finish(), nil
		}
	}
}

// enter starts the reader.
func (l *live) enter(ctx context.Context) {
	reading, cancel := context.WithCancel(ctx)
	l.cancel = cancel
	l.setRunning(true)
	l.reader.Go(func() { l.read(reading) })
	l.mu.Lock()
	defer l.mu.Unlock()
	l.reading = reading
	l.askForReplay()
}

func (l *live) hasWholeStep() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.replay.hasWholeStep()
}

func (l *live) isReplaying() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.replay.isReplaying()
}

func (l *live) state() (arrivals uint64, pending bool, err error) {
	refusal := l.drive.refused()
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.arrivals, len(l.pending) > 0 || l.replay.hasLiveStep(), cmp.Or(refusal, l.err)
}

func (l *live) finish() *Step {
	step := &Step{client: l.client, Time: time.Since(l.started).Seconds()}
	step.LimitedBy, step.Interrupted = l.drive.report()
	l.mu.Lock()
	defer l.mu.Unlock()
	step.Skipped = l.skipped
	l.skipped = 0
	if l.replay.isLive() {
		l.fillLive(step)
		return step
	}
	l.replay.fill(step)
	signal(l.room)
	if len(step.Notifications) == 0 || !l.replay.isReplaying() {
		l.askForReplay()
	}
	return step
}

// fillLive moves the pending notifications into a step. mu is held.
func (l *live) fillLive(step *Step) {
	var all []arrival
	for _, a := range l.pending {
		all = append(all, a)
	}
	slices.SortFunc(all, func(a, b arrival) int { return cmp.Compare(a.number, b.number) })
	for _, a := range all {
		step.Notifications = append(step.Notifications, a.notification)
	}
	clear(l.pending)
}

// leave stops the robots, and leaves the client's events to the program. l may be nil.
func (l *live) leave() {
	if l == nil || l.cancel == nil {
		return
	}
	l.cancel()
	l.cancel = nil
	l.mu.Lock()
	l.reading = nil
	l.mu.Unlock()
	l.reader.Wait()
	l.drive.halt()
	l.setRunning(false)
}

func (l *live) setRunning(isRunning bool) {
	l.client.mu.Lock()
	defer l.client.mu.Unlock()
	l.client.lease.inLoop = isRunning
}

// silent returns the robots whose readings have stopped, with the cause.
func (l *live) silent() map[string]string {
	l.client.mu.Lock()
	ids := sortedKeys(l.client.entries)
	l.client.mu.Unlock()
	silent := map[string]string{}
	for _, id := range ids {
		for _, c := range l.client.Blind(id) {
			if c.Cause == "silent" || c.Cause == "away" {
				for _, robot := range c.Robots {
					silent[robot] = cmp.Or(c.Message, string(c.Cause))
				}
			}
		}
	}
	return silent
}

// read also runs during the loop's body, so that no backlog of live robots forms at the broker.
func (l *live) read(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-l.room:
		case event := <-l.eventsIfRoom():
			if !l.take(event) {
				return
			}
		}
	}
}

// eventsIfRoom returns nil while a replay must wait for the loop.
func (l *live) eventsIfRoom() <-chan Event {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.replay.isFull() {
		return nil
	}
	return l.client.events
}

// take handles an event, and reports whether the loop can continue.
func (l *live) take(event Event) bool {
	if e, is := event.(*Interrupted); is {
		l.drive.noteInterrupted(e.Robot, e.Reason)
		return true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch e := event.(type) {
	case *Notification:
		l.add(e)
	case *Robot:
		if e.Lost != nil {
			l.skipped += *e.Lost
		}
	case *Attached, *Detached:
	default:
		l.err = l.client.stepFailure(event)
	}
	return l.err == nil
}

func (l *live) add(n *Notification) {
	if l.replay.isLive() {
		l.addLive(n)
		return
	}
	l.arrivals++
	l.replay.add(n)
	if !l.replay.isReplaying() {
		l.askForReplay()
	} else if n.Time != l.replay.queued[0].Time {
		signal(l.arrived)
	}
}

// addLive replaces the device's older notification, unless either reports a transition.
func (l *live) addLive(n *Notification) {
	l.arrivals++
	key := fmt.Sprintf("%q %q %d", n.Robot, n.Interface, n.Index)
	l.client.mu.Lock()
	defer l.client.mu.Unlock()
	for _, m := range n.Subscriptions {
		key += fmt.Sprintf(" %q", m.ID)
		if e := l.client.entries[m.ID]; e != nil && (e.current.Trigger == protocol.TriggerRising || e.current.Trigger == protocol.TriggerChange) {
			key += fmt.Sprint(l.arrivals)
		}
	}
	if _, older := l.pending[key]; older {
		l.skipped++
	}
	l.skipped += n.Skipped
	l.pending[key] = arrival{l.arrivals, n}
}

package push

import (
	"context"
	"fmt"
	"iter"
	"sync"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/sender"
	"callboard/subscribe/protocol"
)

// unanswered tracks a session's pending commands without a key, so that the robot's broker can
// order those that the lanes do not.
type unanswered struct {
	mu      sync.Mutex
	inLanes map[uint64]pendingCommand // by number
	direct  map[uint64]pendingCommand // likewise
	counts  map[directKind]int
}

type pendingCommand struct {
	robots   string // a name or pattern
	motion   expiry.Motion
	answered chan struct{}
}

// directKind names direct commands that share a bound, so that only holds can crowd out a hold.
type directKind struct {
	name    string
	pattern bool
	moves   bool
}

func directKindOf(m protocol.Command) directKind {
	moves := m.Name == "velocity" && !expiry.MotionOf(sender.Sender{}, m).Halts()
	return directKind{name: m.Name, pattern: m.HasPattern(), moves: moves}
}

// independentOf yields the pending commands that no lane orders with m. It requires u.mu.
func (u *unanswered) independentOf(m protocol.Command) iter.Seq2[uint64, pendingCommand] {
	return func(yield func(uint64, pendingCommand) bool) {
		for number, c := range u.direct {
			if !yield(number, c) {
				return
			}
		}
		if !isDirect(m) {
			return
		}
		for number, c := range u.inLanes {
			if !yield(number, c) {
				return
			}
		}
	}
}

// isReplacedBy reports whether c and a later motion are of one stream, in which c may be overtaken.
func (c pendingCommand) isReplacedBy(later expiry.Motion) bool {
	return later.Continues(c.motion) && later.MayOvertake(c.motion)
}

// predecessors returns the pending commands that m could overtake, except those that it replaces.
// If each velocity of a stream waited for the last, a dropped one would stall all later ones.
func (u *unanswered) predecessors(m protocol.Command, motion expiry.Motion) (before expiry.Predecessors) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for number, c := range u.independentOf(m) {
		if !c.isReplacedBy(motion) {
			before.Add(m.Robot, c.robots, number)
		}
	}
	return before
}

// replacedBy returns the answers of the commands that predecessors leaves out.
func (u *unanswered) replacedBy(m protocol.Command, motion expiry.Motion) (answers []<-chan struct{}) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, c := range u.independentOf(m) {
		if c.isReplacedBy(motion) && expiry.MayShareRobot(m.Robot, c.robots) {
			answers = append(answers, c.answered)
		}
	}
	return answers
}

// awaitAnswers waits for the result of replacedBy, at most until a deadline.
func awaitAnswers(ctx context.Context, answers []<-chan struct{}, deadline time.Time) {
	for _, answered := range answers {
		select {
		case <-answered:
		case <-time.After(time.Until(deadline)):
		case <-ctx.Done():
		}
	}
}

// add records a command, unless too many of its kind are pending.
func (u *unanswered) add(m protocol.Command, motion expiry.Motion, number uint64) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.inLanes == nil {
		u.inLanes = map[uint64]pendingCommand{}
		u.direct = map[uint64]pendingCommand{}
		u.counts = map[directKind]int{}
	}
	c := pendingCommand{robots: m.Robot, motion: motion, answered: make(chan struct{})}
	if !isDirect(m) {
		u.inLanes[number] = c
		return nil
	}
	kind := directKindOf(m)
	limit := maxHolds
	if kind.pattern {
		limit = maxPatterns
	}
	if u.counts[kind] == limit {
		return &protocol.Problem{Code: protocol.Overloaded, Message: fmt.Sprintf("%d %s commands of this client are already pending; expected fewer at a time", limit, m.Name)}
	}
	u.counts[kind]++
	u.direct[number] = c
	return nil
}

func (u *unanswered) remove(m protocol.Command, number uint64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	from := u.inLanes
	if isDirect(m) {
		from = u.direct
		u.counts[directKindOf(m)]--
	}
	if c, found := from[number]; found {
		close(c.answered)
		delete(from, number)
	}
}

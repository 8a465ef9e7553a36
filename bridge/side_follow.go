package bridge

import (
	"context"
	"time"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/extensions/standby/shadow"
)

// What a standby makes of what the active tells beside its records: which readings it
// has tested, and by which sets (bridge/extensions/standby/shadow).

// What is lacking is looked for so often, and asked for again after so long.
const (
	askEach  = 50 * time.Millisecond
	askAgain = time.Second
)

// follow follows what has come with a batch.
func (s *side) follow(b standby.Batch) {
	l := s.next
	if b.ID != s.term {
		s.term, s.told = b.ID, map[string]time.Time{}
		s.activeLimits.Store(nil)
		l.node.ForgetSets()
		l.robots.Forget()
		s.lookBehind()
	}
	if len(b.Beside) == 0 {
		l.robots.Given(b.Records)
		return
	}
	items, err := shadow.Parse(b.Beside)
	if err != nil {
		s.log.Error("invalid robot state from the active side", "error", err)
	}
	from := 0 // the robots' items go together, up to a change of sets
	for i, item := range items {
		switch x := item.(type) {
		case *shadow.Limits:
			s.activeLimits.Store(&x.Digest)
		case *shadow.Arguments:
			l.robots.FollowArguments(x.List)
		case *shadow.Roster:
			l.node.FollowRoster(x)
		case *shadow.Sets:
			l.robots.Follow(items[from:i], l.node.By)
			l.node.FollowSets(x)
			from = i + 1
		}
	}
	l.robots.Follow(items[from:], l.node.By)
}

// limitsDiffer reports whether this standby would enforce other limits than the active does.
func (s *side) limitsDiffer() bool {
	active := s.activeLimits.Load()
	return active != nil && *active != s.settings.Load().limits
}

// askAgain asks the active for what is lacking.
func (s *side) askAgain(context.Context) error {
	s.asks.Reset(askEach)
	s.lookBehind()
	if s.next == nil || s.term == 0 {
		return nil
	}
	if !s.next.node.HasSets() {
		s.want("")
		return nil
	}
	for _, name := range s.next.robots.Wants() {
		s.want(name)
	}
	return nil
}

// lookBehind counts the robots that do not follow the active.
func (s *side) lookBehind() {
	n := 0
	if s.next != nil {
		n = s.next.robots.Behind()
	}
	s.behind.Store(int64(n))
}

func (s *side) want(what string) {
	if time.Since(s.told[what]) > askAgain {
		s.told[what] = time.Now()
		s.pair.Want(what)
	}
}

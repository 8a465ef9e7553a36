package side

import (
	"context"
	"time"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/robots/shadow"
)

// What a standby makes of what the active tells beside its records: which readings it
// has tested, and by which sets (package shadow).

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
		l.Node().ForgetSets()
		l.Robots().Forget()
		s.lookBehind()
	}
	if len(b.Beside) == 0 {
		l.Robots().Given(b.Records)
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
			l.Robots().FollowArguments(x.List)
		case *shadow.Roster:
			l.Node().FollowRoster(x)
		case *shadow.Sets:
			l.Robots().Follow(items[from:i], l.Node().By)
			l.Node().FollowSets(x)
			from = i + 1
		}
	}
	l.Robots().Follow(items[from:], l.Node().By)
}

// limitsDiffer reports whether this standby would enforce other limits than the active does.
func (s *side) limitsDiffer() bool {
	active := s.activeLimits.Load()
	return active != nil && *active != s.env.Process.LimitsDigest()
}

// askAgain asks the active for what is lacking.
func (s *side) askAgain(context.Context) error {
	s.asks.Reset(askEach)
	s.lookBehind()
	if s.next == nil || s.term == 0 {
		return nil
	}
	if !s.next.Node().HasSets() {
		s.want("")
		return nil
	}
	for _, name := range s.next.Robots().Wants() {
		s.want(name)
	}
	return nil
}

// lookBehind counts the robots that do not follow the active.
func (s *side) lookBehind() {
	n := 0
	if s.next != nil {
		n = s.next.Robots().Behind()
	}
	s.behind.Store(int64(n))
}

func (s *side) want(what string) {
	if time.Since(s.told[what]) > askAgain {
		s.told[what] = time.Now()
		s.pair.Want(what)
	}
}

package viewer

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"sync/atomic"

	"callboard/internal/concurrent"
	"callboard/subscribe/protocol"
)

// Limits of one request for matches. Those of the excerpt apply to each side of the position.
const (
	maxSubscriptions = 256
	maxExcerpt       = 500     // notifications
	maxExcerptBytes  = 4 << 20 // of their readings
)

// The first search for an excerpt encodes the first cheapReadings, and those from likelyPast s before the position on.
const (
	cheapReadings = 5000
	likelyPast    = 30
)

// excerpt is the part of a recording's notifications that surrounds a position. Times are in s on the timeline.
type excerpt struct {
	Notifications []*placed `json:"notifications"` // by time
	// Skipped is the number of notifications before them. Earlier describes those, by subscription.
	Skipped int                        `json:"skipped"`
	Earlier map[string]*earlierMatches `json:"earlier"`
	// Until is the time before which no later notification is missing.
	Until float64 `json:"until"`

	at          float64
	past, ahead []*placed
}

// earlierMatches are the matches of one subscription before an excerpt. "Became false" is not a match.
type earlierMatches struct {
	Count int    `json:"count"`
	Marks []mark `json:"marks"`
	// States has each robot's last state, with the trigger change.
	States map[string]bool `json:"states"`

	marks marks
}

// matches returns the excerpt of some subscriptions. It searches each stream from its start, so
// triggers and windows do not depend on how the position was reached.
func (v *Viewer) matches(ctx context.Context, body []byte) (any, error) {
	var asked struct {
		Subscriptions []protocol.Subscription `json:"subscriptions"`
		At            float64                 `json:"at"`
		Until         float64                 `json:"until"`
	}
	if err := decodeStrictly(body, &asked); err != nil {
		return nil, err
	}
	if n := len(asked.Subscriptions); n < 1 || n > maxSubscriptions {
		return nil, &protocol.Problem{Code: protocol.BadMessage, Message: fmt.Sprintf("got %d subscriptions; expected 1 to %d", n, maxSubscriptions)}
	}
	if asked.Until <= asked.At {
		return nil, &protocol.Problem{Code: protocol.BadMessage, Message: "until: expected a time after at"}
	}
	// Encoding a reading is expensive, so the first search guesses which ones the excerpt will have.
	var count atomic.Int64
	s := notificationSearch{viewer: v, subscriptions: asked.Subscriptions}
	s.wantsReading = func(_ string, _, at float64) bool {
		return count.Add(1) <= cheapReadings || at >= asked.At-likelyPast && at <= s.until()
	}
	e, err := s.findExcerpt(ctx, asked.At, asked.Until)
	if err != nil || !slices.ContainsFunc(e.Notifications, lacksReading) {
		return e, err
	}
	wanted := map[robotStamp]bool{}
	for _, p := range e.Notifications {
		wanted[robotStamp{p.Notification.Robot, p.Notification.Time}] = true
	}
	s.wantsReading = func(robot string, stamp, _ float64) bool { return wanted[robotStamp{robot, stamp}] }
	return s.findExcerpt(ctx, asked.At, e.Until)
}

type robotStamp struct {
	robot string
	stamp float64 // s
}

// lacksReading reports whether a notification has no reading, although one of its subscriptions selects no values.
func lacksReading(p *placed) bool {
	n := &p.Notification
	return len(n.Reading) == 0 && slices.ContainsFunc(n.Subscriptions, func(m protocol.Matched) bool { return len(m.Values) == 0 })
}

// findExcerpt searches all streams, up to the end of the excerpt.
func (s *notificationSearch) findExcerpt(ctx context.Context, at, until float64) (*excerpt, error) {
	streams, err := s.viewer.findStreams(ctx)
	if err != nil {
		return nil, err
	}
	e := &excerpt{Earlier: map[string]*earlierMatches{}, Until: until, at: at}
	var end concurrent.Pointer[float64] // e.Until, for the other goroutines
	end.Store(&until)
	s.until = func() float64 { return *end.Load() }
	var changes changeFilter
	s.take = func(p *placed) {
		n := &p.Notification
		n.Subscriptions = slices.DeleteFunc(n.Subscriptions, func(m protocol.Matched) bool { return changes.isRepeat(p.stream, n.Robot, m) })
		if len(n.Subscriptions) > 0 && s.viewer.isReplayed(p.At) {
			e.add(p)
		}
		if e.Until < s.until() {
			end.Store(new(e.Until))
		}
	}
	if err := s.run(ctx, streams...); err != nil {
		return nil, err
	}
	e.trim()
	e.Notifications = append(append([]*placed{}, e.past...), e.ahead...)
	return e, nil
}

func (e *excerpt) add(p *placed) {
	switch {
	case p.At <= e.at+rounding:
		e.past = append(e.past, p)
	case p.At < e.Until:
		e.ahead = append(e.ahead, p)
	}
	if max(len(e.past), len(e.ahead)) == 2*maxExcerpt {
		e.trim()
	}
}

// trim sorts both sides, and keeps the notifications next to the position.
func (e *excerpt) trim() {
	byTime := func(a, b *placed) int { return cmp.Compare(a.At, b.At) }
	slices.SortStableFunc(e.past, byTime)
	slices.SortStableFunc(e.ahead, byTime)
	excess := len(e.past) - countFitting(slices.Backward(e.past))
	for _, p := range e.past[:excess] {
		e.skip(p)
	}
	e.past = slices.Delete(e.past, 0, excess)
	if fitting := countFitting(slices.All(e.ahead)); fitting < len(e.ahead) {
		e.Until = e.ahead[fitting].At
		e.ahead = slices.DeleteFunc(e.ahead, func(p *placed) bool { return p.At >= e.Until })
	}
}

// countFitting returns how many notifications fit into one side of an excerpt.
func countFitting(nearestFirst iter.Seq2[int, *placed]) (count int) {
	size := 0
	for _, p := range nearestFirst {
		if count == maxExcerpt || size > maxExcerptBytes {
			break
		}
		size += len(p.Notification.Reading)
		count++
	}
	return count
}

func (e *excerpt) skip(p *placed) {
	e.Skipped++
	for _, matched := range p.Notification.Subscriptions {
		earlier := e.Earlier[matched.ID]
		if earlier == nil {
			earlier = &earlierMatches{Marks: []mark{}, States: map[string]bool{}, marks: marks{apart: markGap, newest: map[string]int{}}}
			e.Earlier[matched.ID] = earlier
		}
		if matched.State != nil {
			earlier.States[p.Notification.Robot] = *matched.State
		}
		if matched.State == nil || *matched.State {
			earlier.Count++
			earlier.marks.addAt(p.Notification.Robot, p.At)
			earlier.Marks = earlier.marks.list
		}
	}
}

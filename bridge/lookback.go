package bridge

import (
	"context"
	"errors"
	"time"

	"callboard/bridge/clientapi"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

const (
	maxPast      = 64 << 20 // bytes of readings that are kept for it; a sixteenth of limits.memory at most
	lookBackTime = 10 * time.Second
)

// lookBack answers POST /api/lookback: how often the subscribe in the body would have
// fired in the last minute. Any request, also an empty one, has that minute kept for
// the next.
func (b *Bridge) lookBack(ctx context.Context, body []byte, grant clientapi.Grant) (any, error) {
	l, c := b.life.Load(), b.config.Config
	if l == nil {
		return nil, errors.New("this broker is not reading any robots")
	}
	l.robots.KeepPast(int(min(maxPast, c.Limits.Memory/16)))
	if len(body) == 0 {
		return nil, nil
	}
	m, invalid := protocol.Decode(body)
	if invalid != nil {
		return nil, &protocol.Problem{Code: invalid.Code, Message: invalid.Error()}
	}
	asked, ok := m.(*protocol.Subscribe)
	if !ok {
		return nil, &protocol.Problem{Code: protocol.BadMessage, Message: "this is " + protocol.Operation(m) + "; expected subscribe"}
	}
	ctx, cancel := context.WithTimeout(ctx, lookBackTime)
	defer cancel()
	b.lookingBack.Lock()
	defer b.lookingBack.Unlock()
	matcher, err := b.newMatcher()
	if err != nil {
		return nil, err
	}
	sub, problem := matcher.CompileFor(asked.Subscription, grant.Robots)
	if problem != nil {
		return nil, problem
	}
	if problem := grant.MayCompare(sub.UsesProximity()); problem != nil {
		return nil, problem
	}
	return l.robots.LookBack(ctx, matcher, sub)
}

// newMatcher makes a matcher with this broker's zones and limits.
func (b *Bridge) newMatcher() (*subscribe.Matcher, error) {
	c := b.settings.Load()
	return subscribe.New(subscribe.Config{Zones: c.Zones, Proximity: c.Proximity.StageFor(c.Robots), ConditionLength: c.Limits.ConditionLength, HistoryMemory: c.Limits.History()})
}

package brokerfeed

import (
	"context"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

const (
	patience         = 10 * time.Second       // without a sign of an awaited source, after which the rest counts as lost
	askInterval      = 500 * time.Millisecond // between two questions for the last numbers
	waitNoticeAfter  = time.Second            // of waiting
	progressInterval = 10 * time.Second       // between two reports of a long wait
)

// endOfSequence is what has been received of a source that has ended.
const endOfSequence = math.MaxUint64

// ending waits until each source's notifications have arrived, up to the last number that the source
// had assigned when it was asked. Later ones are left out, so that all robots end together.
type ending struct {
	*brokerSource
	last       map[string]uint64 // by source, once its broker has answered
	isAnswered bool              // the client's own broker has replied

	// Until that reply, it is unknown which events belong to the recording.
	held []heldEvent

	deadline time.Time
	giveUp   *time.Timer // fires at the deadline
}

type heldEvent struct {
	event     callboard.Event
	arrivedAt time.Time
}

// awaitEnd records the readings that are in flight, or else marks their loss.
func (b *brokerSource) awaitEnd(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	b.stoppedAt = time.Now()
	e := &ending{
		brokerSource: b, last: map[string]uint64{},
		deadline: time.Now().Add(patience), giveUp: time.AfterFunc(patience, cancel),
	}
	defer e.giveUp.Stop()
	state := b.client.State()
	for source := range state.Num {
		b.noteSource(source)
	}
	for _, s := range state.Subscriptions {
		asking.Go(func() { stopMatching(ctx, b.client, s.ID) })
	}
	replies := make(chan lastNumbers)
	asking.Go(func() { askForLastNumbers(ctx, b.client, askInterval, replies) })
	e.wait(ctx, replies)
	e.releaseHeld(ctx)
	if e.isComplete() {
		b.confirmLastOutages(ctx)
	}
	e.report()
}

// stopMatching keeps further readings from evicting the awaited ones from a full inbox.
// Unsubscribing would discard those too.
func stopMatching(ctx context.Context, client *callboard.Client, id string) {
	_, _ = client.Update(ctx, callboard.Update{ID: id, Condition: new("false")}) // without it, a gap reports any eviction
}

func (e *ending) wait(ctx context.Context, replies <-chan lastNumbers) {
	events := e.client.Events()
	notice := time.After(waitNoticeAfter)
	progress := time.NewTicker(progressInterval)
	defer progress.Stop()
	for !e.isComplete() {
		select {
		case <-ctx.Done():
			return
		case <-notice:
			e.log.Warn("waiting for the last readings; Ctrl-C stops waiting, and marks them as lost")
		case <-progress.C:
			e.logProgress()
		case reply := <-replies:
			e.takeSamples(reply)
			e.takeReply(reply)
			if e.awaitsReachableSource(reply) {
				e.prolong(time.Now())
			}
			e.releaseHeld(ctx)
		case event, isOpen := <-events:
			if !isOpen {
				return
			}
			e.held = append(e.held, heldEvent{event, time.Now()})
			if e.isAnswered {
				e.releaseHeld(ctx)
			} else { // the reply may be behind these events
				e.prolong(time.Now())
			}
		}
	}
}

// prolong takes a time at which an awaited source was reachable.
func (e *ending) prolong(reachableAt time.Time) {
	e.deadline = later(e.deadline, reachableAt.Add(patience))
	e.giveUp.Reset(time.Until(e.deadline))
}

// awaitsReachableSource reports whether a reply shows that missing notifications can still arrive.
// On a shared link, they may follow minutes of another client's.
func (e *ending) awaitsReachableSource(reply lastNumbers) bool {
	for _, answer := range reply.brokers {
		for _, sequence := range answer.Sequences {
			if last, hasLast := e.last[sequence.Source]; hasLast && e.received[sequence.Source] < last {
				return true
			}
		}
	}
	lateBrokers := e.lateBrokers()
	return slices.ContainsFunc(reply.unlisted, func(broker string) bool {
		_, isLate := lateBrokers[broker]
		return isLate
	})
}

// lateBrokers returns the brokers that are awaited, each with the time from which its readings
// are missing, or zero if that is unknown.
func (e *ending) lateBrokers() map[string]time.Time {
	late := map[string]time.Time{}
	for source := range e.received {
		broker := brokerOf(source)
		if !e.isPending(source) {
			continue
		}
		missingFrom := e.completeUntil(source)
		if other, hasOther := late[broker]; hasOther {
			missingFrom = earlier(missingFrom, other)
		}
		late[broker] = missingFrom
	}
	return late
}

func (e *ending) logProgress() {
	late := e.lateBrokers()
	for _, broker := range sorting.Keys(late) {
		about := []any{"broker", broker}
		if missingFrom := late[broker]; !missingFrom.IsZero() {
			about = append(about, "missing", e.stoppedAt.Sub(missingFrom).Round(time.Second))
		}
		e.log.Warn("still waiting for the last readings", about...)
	}
}

// takeReply keeps the first answer for each source.
func (e *ending) takeReply(reply lastNumbers) {
	e.isAnswered = true
	session := e.client.State().Session
	for _, answer := range reply.brokers {
		for _, sequence := range answer.Sequences {
			if _, isKnown := e.last[sequence.Source]; !isKnown && sequence.Session == session {
				e.last[sequence.Source] = sequence.Last
				e.noteSource(sequence.Source)
			}
		}
	}
}

// releaseHeld records the held events that precede the end of their source.
func (e *ending) releaseHeld(ctx context.Context) {
	for _, held := range e.held {
		source, first := placeOf(held.event)
		last, hasLast := e.last[source]
		if hasLast && max(first, e.received[source]) > last {
			e.received[source] = max(first, e.received[source])
			continue
		}
		if hasLast && first > 0 {
			e.prolong(held.arrivedAt)
		}
		if err := e.takeArrived(ctx, held.event, held.arrivedAt); err != nil && ctx.Err() == nil {
			e.log.Warn("an event at the end of the recording is skipped", "err", err)
		}
	}
	e.held = nil
}

// placeOf returns an event's source, and its first sequence number, or 0 if it has none.
func placeOf(event callboard.Event) (source string, first uint64) {
	switch e := event.(type) {
	case *callboard.Notification:
		return e.Source, e.Seq
	case *callboard.Gap:
		return e.Source, e.From
	case *callboard.Robot:
		if e.State != protocol.RobotOverflow { // it may concern earlier readings
			return e.Source, 0
		}
	}
	return "", 0
}

// isPending reports whether notifications of a source may still be in flight.
func (e *ending) isPending(source string) bool {
	if last, hasLast := e.last[source]; hasLast {
		return e.received[source] < last
	}
	return e.received[source] != endOfSequence
}

func (e *ending) isComplete() bool {
	return e.isAnswered && len(e.lateBrokers()) == 0
}

// report marks the robots of the brokers whose last readings have not arrived.
func (e *ending) report() {
	late := e.lateBrokers()
	if len(late) == 0 {
		return
	}
	brokers := sorting.Keys(late)
	e.log.Warn("stopped waiting for the last readings of a broker that is slow or unreachable; see callboard status", "brokers", strings.Join(brokers, " "))
	for _, broker := range brokers {
		e.markMissingEnd(broker, late[broker])
	}
}

package brokerfeed

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/bridge/node"
	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/subscribe/protocol"
)

const (
	patience        = 10 * time.Second       // without an awaited reading, after which the rest counts as lost
	askInterval     = 500 * time.Millisecond // between an incomplete answer and the next question
	waitNoticeAfter = time.Second            // of waiting
)

// endOfSequence is what has been received of a source that has ended.
const endOfSequence = math.MaxUint64

// ending waits until each source's notifications have arrived, up to the last number that the source
// had assigned when it was asked. Later ones are left out, so that all robots end together.
type ending struct {
	*brokerSource
	last        map[string]uint64 // by source, once its broker has answered
	unsupported map[string]bool   // brokers that are too old to answer
	isAnswered  bool              // the client's own broker has replied

	// Until that reply, it is unknown which events belong to the recording.
	held []heldEvent

	deadline time.Time
	giveUp   *time.Timer // fires at the deadline
}

type heldEvent struct {
	event     callboard.Event
	arrivedAt time.Time
}

// lastNumbers is a reply of the client's broker.
type lastNumbers struct {
	brokers       []node.Numbering
	isUnsupported bool
}

// awaitEnd records the readings that are in flight, or else marks their loss.
func (b *brokerSource) awaitEnd(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	e := &ending{
		brokerSource: b, last: map[string]uint64{}, unsupported: map[string]bool{},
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
	asking.Go(func() { askForLastNumbers(ctx, b.client, replies) })
	e.wait(ctx, replies)
	e.releaseHeld(ctx)
	e.report()
}

// stopMatching keeps further readings from evicting the awaited ones from a full inbox.
// Unsubscribing would discard those too.
func stopMatching(ctx context.Context, client *callboard.Client, id string) {
	_, _ = client.Update(ctx, callboard.Update{ID: id, Condition: new("false")}) // without it, a gap reports any eviction
}

// askForLastNumbers asks until ctx ends, since a broker that is unreachable may return.
func askForLastNumbers(ctx context.Context, client *callboard.Client, replies chan<- lastNumbers) {
	for ctx.Err() == nil {
		var reply lastNumbers
		list, err := client.List(ctx, protocol.SequencesOf+client.ID())
		if refusal, ok := errors.AsType[*callboard.Error](err); ok {
			reply.isUnsupported = refusal.Code == protocol.BadMessage
		}
		if reply.isUnsupported || err == nil && json.Unmarshal(list, &reply.brokers) == nil {
			select {
			case replies <- reply:
			case <-ctx.Done():
			}
		}
		select {
		case <-time.After(askInterval):
		case <-ctx.Done():
		}
	}
}

func (e *ending) wait(ctx context.Context, replies <-chan lastNumbers) {
	events := e.client.Events()
	notice := time.After(waitNoticeAfter)
	for !e.isComplete() {
		select {
		case <-ctx.Done():
			return
		case <-notice:
			e.log.Warn("waiting for the last readings; Ctrl-C stops waiting, and marks them as lost")
		case reply := <-replies:
			e.takeReply(reply)
			e.releaseHeld(ctx)
		case event, isOpen := <-events:
			if !isOpen {
				return
			}
			e.held = append(e.held, heldEvent{event, time.Now()})
			if e.isAnswered {
				e.releaseHeld(ctx)
			}
		}
	}
}

// takeReply keeps the first answer for each source.
func (e *ending) takeReply(reply lastNumbers) {
	e.isAnswered = true
	session := e.client.State().Session
	if reply.isUnsupported {
		for source := range e.received {
			e.unsupported[brokerOf(source)] = true
		}
	}
	for _, answer := range reply.brokers {
		e.unsupported[answer.Broker] = answer.Unsupported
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
		// Without a last number, readings could prolong the wait forever.
		if deadline := held.arrivedAt.Add(patience); hasLast && first > 0 && deadline.After(e.deadline) {
			e.deadline = deadline
			e.giveUp.Reset(time.Until(deadline))
		}
		if err := e.take(ctx, held.event); err != nil && ctx.Err() == nil {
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
	for source := range e.received {
		if e.isPending(source) && !e.unsupported[brokerOf(source)] {
			return false
		}
	}
	return e.isAnswered
}

// report marks the robots of the brokers whose last readings have not arrived.
func (e *ending) report() {
	old := map[string]bool{}
	late := map[string]bool{}
	for source := range e.received {
		switch broker := brokerOf(source); {
		case !e.isPending(source):
		case e.unsupported[broker]:
			old[broker] = true
		default:
			late[broker] = true
		}
	}
	if len(old) > 0 {
		e.log.Warn("the end of the recording is unconfirmed, because a broker of 0.8 does not report its last readings; upgrade it",
			"brokers", strings.Join(slices.Sorted(maps.Keys(old)), " "))
	}
	if len(late) == 0 {
		return
	}
	brokers := slices.Sorted(maps.Keys(late))
	e.log.Warn("the recording may lack the last readings of a broker that is slow or unreachable; see callboard status", "brokers", strings.Join(brokers, " "))
	for _, broker := range brokers {
		e.markLoss(recording.UnconfirmedEnd, e.robotsAffectedBy(broker))
	}
}

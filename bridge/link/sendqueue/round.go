package sendqueue

import (
	"callboard/bridge/overlay/api"
)

// minFragmentBytes keeps the headers of fragments from outweighing them.
const minFragmentBytes = 256

// Round is what a link sends in one write: some messages, and then perhaps a fragment.
type Round struct {
	Messages []api.Message
	Fragment *Fragment

	bytes  int
	replay *api.ReplayMessage // the last that the round has made
}

// Bytes estimates the round's size on the wire, before compression.
func (r *Round) Bytes() int { return r.bytes }

// Fragment is the next part of a long message. The message counts as sent with its last fragment.
type Fragment struct {
	Transfer uint32 // the same for all fragments of the message
	Data     []byte
	IsLast   bool
}

// transfer is a long message that is being sent.
type transfer struct {
	number uint32
	rest   []byte
	lanes  []*lane // whose first entry it carries
}

// takeFrom adds a lane's first entry to a round of about so many bytes, or a fragment of it.
func (q *Queue) takeFrom(l *lane, round *Round, bytes int) error {
	l.dropOutdated()
	e := l.entries[0]
	if e.transfer != nil {
		round.addFragment(e.transfer, bytes)
		return nil
	}
	kept := e.usableCopy()
	if kept != nil && kept.isInFlight() {
		round.addFragment(kept.transfer, bytes)
		return nil
	}
	lanes := []*lane{l}
	if e.hit != nil {
		lanes = append(lanes, round.gatherSharers(e)...)
	}
	size := e.size
	isFirst := kept == nil
	if isFirst {
		kept = q.usage.keeper.keep(e, len(lanes))
	} else {
		size -= e.readingBytes()
	}
	isLong := size > max(longBytes, bytes) && q.config.Encode != nil
	if e.message == nil && e.hit == nil && kept == nil && !isLong {
		round.addItem(l.pop())
		return nil
	}
	message := messageOf(lanes)
	if kept != nil {
		message = keptMessage(message, kept, isFirst)
	}
	if !isLong {
		round.Messages = append(round.Messages, message)
		round.bytes += size
		popFirst(lanes)
		return nil
	}
	t, err := q.beginTransfer(message, lanes)
	if err != nil {
		return err
	}
	if kept != nil && isFirst {
		kept.transfer = t
	}
	round.addFragment(t, bytes)
	return nil
}

// gatherSharers returns the other lanes that can take the reading of a hit now, at no further cost.
// It adds the numbers that they skip for that to the round.
func (r *Round) gatherSharers(e *entry) (lanes []*lane) {
	sent := partsFor(e.hit.Names)
	for _, other := range e.shared.hits {
		l := other.lane
		isWaiting := l != nil && l != e.lane && l.sharesWith != e && other.hit != nil && other.transfer == nil
		if !isWaiting || !sent.covers(partsFor(other.hit.Names)) || !l.canSkipTo(other) {
			continue
		}
		for l.entries[0] != other {
			if l.entries[0].isOutdated() {
				l.replace(l.entries[0])
			}
			r.addItem(l.pop())
		}
		l.sharesWith = e
		lanes = append(lanes, l)
	}
	return lanes
}

// messageOf returns the message that carries the first entry of each lane.
func messageOf(lanes []*lane) api.Message {
	first := lanes[0].entries[0]
	if first.message != nil {
		return first.message
	}
	if first.hit == nil {
		return &api.ReplayMessage{Key: first.key, Items: []api.Item{first.item}}
	}
	notify := &api.NotifyMessage{Reading: partsFor(first.hit.Names).of(first.shared.Reading)}
	for _, l := range lanes {
		notify.Hits = append(notify.Hits, *l.entries[0].hit)
	}
	return notify
}

func popFirst(lanes []*lane) {
	for _, l := range lanes {
		l.pop()
	}
}

func (q *Queue) beginTransfer(m api.Message, lanes []*lane) (*transfer, error) {
	data, err := q.config.Encode(m)
	if err != nil {
		return nil, err
	}
	q.transfers++
	t := &transfer{number: q.transfers, rest: data, lanes: lanes}
	for _, l := range lanes {
		l.entries[0].transfer = t
		l.leaveSlot(l.entries[0])
	}
	return t, nil
}

// addFragment fills the round up to about so many bytes.
func (r *Round) addFragment(t *transfer, bytes int) {
	room := max(bytes-r.bytes, minFragmentBytes)
	data := t.rest[:min(len(t.rest), room)]
	t.rest = t.rest[len(data):]
	r.Fragment = &Fragment{Transfer: t.number, Data: data, IsLast: len(t.rest) == 0}
	r.bytes += len(data)
	if r.Fragment.IsLast {
		popFirst(t.lanes)
	}
}

// addItem adds an item to a replay at the end of the round.
func (r *Round) addItem(e *entry) {
	r.bytes += e.size
	continuesReplay := r.replay != nil && r.Messages[len(r.Messages)-1] == r.replay && r.replay.Key == e.key
	if !continuesReplay {
		r.replay = &api.ReplayMessage{Key: e.key, Items: []api.Item{e.item}}
		r.Messages = append(r.Messages, r.replay)
		return
	}
	last := &r.replay.Items[len(r.replay.Items)-1]
	if last.IsReplaced && e.isReplaced() && last.To+1 == e.item.From && last.Incarnation == e.item.Incarnation {
		last.To = e.item.To
		return
	}
	r.replay.Items = append(r.replay.Items, e.item)
}

// Package sendqueue decides what a congested link sends next, so that no client delays the
// others. It has no clock and no socket. bridge/link/DESIGN.md states the order that it keeps.
package sendqueue

import (
	"slices"
	"time"

	"callboard/bridge/overlay/api"
)

const (
	// Urgent lanes may send urgentShare bytes for each byte of the others, and save up maxCredit.
	urgentShare = 7
	maxCredit   = 8 << 10
)

// Config is what a Queue needs to know of the link.
type Config struct {
	// Size estimates the bytes of a message other than a notification or replay.
	Size func(api.Message) int
	// Encode turns a long message into bytes, which are sent in fragments. If it is nil, long
	// messages are sent whole.
	Encode func(api.Message) ([]byte, error)
	// MaxBytes is the memory above which backlogs of notifications are cut. 0 means no limit.
	MaxBytes int
	// KeptBytes is the limit of the Receiver at the other end.
	KeptBytes int
}

// Queue holds the messages that wait for one link.
type Queue struct {
	config     Config
	linkStates []api.Message
	lanes      map[laneID]*lane
	urgent     tier
	regular    tier
	credit     int // bytes that urgent lanes may send before another lane has a turn
	usage      usage
	pause      pause
	transfers  uint32 // begun so far
}

// New returns an empty queue.
func New(config Config) *Queue {
	empty := usage{readings: map[*api.Reading]*sharedReading{}, keeper: keeper{room: config.KeptBytes}}
	return &Queue{config: config, lanes: map[laneID]*lane{}, credit: maxCredit, usage: empty}
}

// IsEmpty reports whether nothing waits.
func (q *Queue) IsEmpty() bool {
	return q.usage.entries == 0 && len(q.linkStates) == 0 && len(q.usage.keeper.released) == 0
}

// HasCall reports whether a short call or answer waits.
func (q *Queue) HasCall() bool {
	l := q.lanes[laneID{kind: calls}]
	return l != nil && !l.isEmpty()
}

// Bytes estimates the memory that the waiting messages hold.
func (q *Queue) Bytes() int { return q.usage.bytes }

// Len returns how many messages and notifications wait.
func (q *Queue) Len() int { return q.usage.entries + len(q.linkStates) }

// Add takes the messages of a frame at a time on any steady clock. It does not change them.
func (q *Queue) Add(messages []api.Message, now time.Duration) {
	for _, message := range messages {
		switch m := message.(type) {
		case *api.LinkState:
			q.linkStates = append(q.linkStates, m)
		case *api.NotifyMessage:
			q.addNotify(m)
		case *api.ReplayMessage:
			q.addReplay(m)
		default:
			q.addMessage(m, now)
		}
	}
	q.shed() // only now, since a GoneMessage follows the replay that it protects
}

func (q *Queue) addNotify(m *api.NotifyMessage) {
	for i := range m.Hits {
		hit := &m.Hits[i]
		e := newHitEntry(hit, q.usage.share(m.Reading))
		l := q.laneFor(sequenceLane(hit.Key), isPoses(m.Reading))
		l.push(e)
		if hit.IsReplaceable {
			l.replaceOlder(e)
		}
	}
}

// addReplay leaves out the notifications that are still waiting. An edge asks again for
// all that it lacks whenever its sequence stalls, which would multiply a backlog.
func (q *Queue) addReplay(m *api.ReplayMessage) {
	id := sequenceLane(m.Key)
	waiting := q.lanes[id].waitingNumbers(m)
	for _, item := range m.Items {
		isWaiting := item.Kind == api.ItemNotification && waiting[number{item.Incarnation, item.To}]
		if !isWaiting {
			q.laneFor(id, isPoses(item.Reading)).push(q.usage.newItemEntry(m.Key, item))
		}
	}
	if m.Last {
		end := &api.ReplayMessage{Key: m.Key, Last: true, ID: m.ID}
		q.laneFor(id, false).push(&entry{message: end, size: headerBytes})
	}
}

func (q *Queue) addMessage(m api.Message, now time.Duration) {
	q.notePause(m, now)
	size := q.config.Size(m)
	id := laneOf(m, size)
	e := &entry{message: m, size: size, addedAt: now}
	l := q.laneFor(id, id.isUrgent())
	switch id.kind {
	case sequence:
		if fetch, isFetch := m.(*api.FetchMessage); isFetch && fetch.IsForSource() {
			l.dropItems(fetch.Key)
		}
	case rosters:
		q.prepareRoster(l, m, size)
	case snapshots:
		l.dropSnapshots(snapshotOf(m).Asked.Key)
	case longCalls, longAnswers:
		l.dropExpired(now)
	case barriers:
		e.follows = q.barrierEntries()
	}
	if size > longBytes && l.holdsCopyOf(m) {
		return
	}
	l.push(e)
}

// laneFor returns the lane for a new entry, and opens it if need be. An urgent lane stays so until it closes.
func (q *Queue) laneFor(id laneID, isUrgent bool) *lane {
	l := q.lanes[id]
	if l == nil {
		l = &lane{id: id, usage: &q.usage}
		q.lanes[id] = l
		q.tierOf(isUrgent).add(l)
		l.isUrgent = isUrgent
	}
	if isUrgent && !l.isUrgent {
		q.regular.remove(l)
		q.pause.lanes.remove(l)
		q.urgent.add(l)
		l.isUrgent = true
	}
	if !slices.Contains(q.pause.lanes.ring, l) {
		q.tierOf(l.isUrgent).hasten(l)
	}
	return l
}

// regularLanes returns a copy of the lanes that are not urgent, with those that a pause holds.
func (q *Queue) regularLanes() []*lane { return slices.Concat(q.regular.ring, q.pause.lanes.ring) }

func (q *Queue) tierOf(isUrgent bool) *tier {
	if isUrgent {
		return &q.urgent
	}
	return &q.regular
}

// Take removes what is to be sent next: about so many bytes, and at least one message or fragment
// unless the queue is paused.
func (q *Queue) Take(bytes int) (Round, error) {
	round := Round{Messages: q.usage.keeper.appendRelease(q.linkStates)}
	q.linkStates = nil
	for round.bytes < bytes && round.Fragment == nil && q.usage.entries > 0 {
		l := q.nextLane()
		if l == nil {
			break
		}
		before := round.bytes
		if err := q.takeFrom(q.laneToServe(l), &round, bytes); err != nil {
			return Round{}, err
		}
		q.charge(l, round.bytes-before)
	}
	if q.IsEmpty() {
		q.reset()
	}
	return round, nil
}

// nextLane returns the lane whose turn it is, or nil if none may send.
func (q *Queue) nextLane() *lane {
	urgent := q.urgent.next(q.lanes)
	if urgent != nil && q.credit > 0 {
		return urgent
	}
	regular := q.regular.next(q.lanes)
	if regular == nil {
		return urgent
	}
	return regular
}

func (q *Queue) charge(l *lane, bytes int) {
	l.deficit -= bytes
	if l.isUrgent {
		q.credit = max(0, q.credit-bytes)
	} else {
		q.credit = min(maxCredit, q.credit+urgentShare*bytes)
	}
}

func (q *Queue) reset() {
	clear(q.lanes)
	q.urgent = tier{}
	q.regular = tier{}
	q.credit = maxCredit
	q.pause.clear()
}

package sendqueue

import (
	"strings"

	"callboard/bridge/overlay/api"
)

// A reading for subscriptions that keep only the latest is outdated once a newer one waits.
// Its number is then sent without it. A sequence keeps its order, so dropping every outdated
// reading would always favour the robot that reports first in a step. The device that has
// waited longest therefore gets its second newest reading through.

// slotID names the readings that replace each other.
type slotID struct {
	key           api.Key
	set           api.Epoch
	subscriptions string
	robot         string
	interf        string
	index         int
}

// slot has the waiting readings of one device.
type slot struct {
	id           slotID
	newest       *entry
	outdated     *entry // may be nil
	waitingSince uint64 // by lane.slotTurns
}

func slotOf(e *entry) slotID {
	ids := make([]string, len(e.hit.Names))
	for i := range ids {
		ids[i] = e.hit.Names[i].ID
	}
	r := e.shared
	return slotID{key: e.key, set: e.hit.Set(), subscriptions: strings.Join(ids, "\x00"), robot: r.Robot, interf: r.Interface, index: r.Index}
}

// replaceOlder makes an entry the newest reading of its device.
func (l *lane) replaceOlder(e *entry) {
	id := slotOf(e)
	s := l.slots[id]
	if s == nil {
		s = &slot{id: id}
		l.restartWait(s)
		if l.slots == nil {
			l.slots = map[slotID]*slot{}
		}
		l.slots[id] = s
	}
	if s.outdated != nil {
		l.replace(s.outdated)
	}
	s.outdated = s.newest
	s.newest = e
	e.slot = s
}

func (l *lane) restartWait(s *slot) {
	l.slotTurns++
	s.waitingSince = l.slotTurns
}

// leaveSlot notes that an entry is being sent, so that nothing replaces it.
func (l *lane) leaveSlot(e *entry) {
	s := e.slot
	if s == nil {
		return
	}
	e.slot = nil
	if s.newest == e {
		delete(l.slots, s.id)
		return
	}
	s.outdated = nil
	l.restartWait(s)
}

func (e *entry) isOutdated() bool { return e.slot != nil && e.slot.outdated == e }

func (e *entry) isReplaced() bool { return e.item.IsReplaced }

// replace turns an outdated entry into its bare number.
func (l *lane) replace(e *entry) {
	l.usage.remove(e)
	e.slot.outdated = nil
	e.slot = nil
	e.hit = nil
	e.shared = nil
	e.item = api.Item{Kind: api.ItemPassed, From: e.item.From, To: e.item.To, Incarnation: e.item.Incarnation, IsReplaced: true}
	e.size = 0
	l.usage.add(e)
}

// dropOutdated replaces the outdated readings at the front of the lane.
func (l *lane) dropOutdated() {
	if !l.entries[0].isOutdated() {
		return
	}
	spared := l.sparedSlot()
	for _, e := range l.entries {
		switch {
		case e.isReplaced():
		case e.isOutdated() && e.slot != spared:
			l.replace(e)
		default:
			return
		}
	}
}

// sparedSlot returns the slot that has waited longest, or nil if it has no rival.
func (l *lane) sparedSlot() (longest *slot) {
	if len(l.slots) == 1 {
		return nil
	}
	for _, s := range l.slots {
		if longest == nil || s.waitingSince < longest.waitingSince {
			longest = s
		}
	}
	return longest
}

// canSkipTo reports whether only replaced and outdated readings precede an entry.
func (l *lane) canSkipTo(target *entry) bool {
	for _, e := range l.entries {
		if e == target {
			return true
		}
		if !e.isReplaced() && !e.isOutdated() {
			return false
		}
	}
	return false
}

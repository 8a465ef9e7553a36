package sendqueue

// lane holds entries that keep their order.
type lane struct {
	id       laneID
	isUrgent bool
	deficit  int // bytes that it may still send in this turn
	entries  []*entry
	usage    *usage // of the whole queue
	// sharesWith is the hit whose reading the lane has shared last. It may have another hit of that reading.
	sharesWith *entry

	slots     map[slotID]*slot
	slotTurns uint64 // orders the slots by the start of their wait
}

func (l *lane) isEmpty() bool { return len(l.entries) == 0 }

func (l *lane) push(e *entry) {
	e.lane = l
	l.entries = append(l.entries, e)
	l.usage.add(e)
}

func (l *lane) pop() *entry {
	e := l.entries[0]
	l.entries[0] = nil
	l.entries = l.entries[1:]
	l.usage.remove(e)
	l.leaveSlot(e)
	e.lane = nil
	return e
}

package rosbag

import (
	"cmp"
	"slices"

	"callboard/internal/problem"
)

// A chunkCursor returns messages in their stored order.
type chunkCursor interface {
	cursor
	// offset returns the place of the last message's chunk, or of the message if it has none.
	offset() int64
}

// ordered sorts the messages of each chunk by time, because a writer may store
// them topic by topic. Each topic keeps its own order. It holds the selected
// messages of one chunk.
type ordered struct {
	chunkCursor
	name string // of the file

	place   int64 // of the chunk
	data    []byte
	entries []chunkEntry
	given   int     // of entries
	latest  []int64 // time in the chunk so far, by Topic.index

	// One of these ended the entries.
	following Message
	err       error
}

type chunkEntry struct {
	topic    *Topic
	time     int64
	sortTime int64 // the topic's latest time so far
	from, to int   // in data
}

func inTimeOrder(name string, c chunkCursor) cursor {
	return &ordered{chunkCursor: c, name: name}
}

func (o *ordered) next() (Message, error) {
	if o.given == len(o.entries) && o.err == nil {
		o.collect()
	}
	if o.given == len(o.entries) {
		err := o.err
		o.err = nil
		return Message{}, err
	}
	e := o.entries[o.given]
	o.given++
	return Message{Topic: e.topic, Time: e.time, Data: o.data[e.from:e.to:e.to]}, nil
}

// collect reads up to the next chunk, error or reset of the recorder's clock.
func (o *ordered) collect() {
	for i := range o.entries {
		o.latest[o.entries[i].topic.index] = 0
	}
	o.data = o.data[:0]
	o.entries = o.entries[:0]
	o.given = 0
	if o.following.Topic == nil {
		o.following, o.err = o.chunkCursor.next()
	}
	o.place = o.offset()
	for o.err == nil && o.offset() == o.place && o.add(o.following) {
		o.following, o.err = o.chunkCursor.next()
	}
	byTime := func(a, b chunkEntry) int { return cmp.Compare(a.sortTime, b.sortTime) }
	if !slices.IsSortedFunc(o.entries, byTime) {
		slices.SortStableFunc(o.entries, byTime)
	}
}

// add keeps a message, unless its time shows that the recorder's clock was reset.
func (o *ordered) add(m Message) bool {
	for len(o.latest) <= m.Topic.index {
		o.latest = append(o.latest, 0)
	}
	latest := o.latest[m.Topic.index]
	if latest-m.Time > maxOverlap {
		return false
	}
	latest = max(latest, m.Time)
	o.latest[m.Topic.index] = latest
	from := len(o.data)
	o.data = append(o.data, m.Data...)
	o.entries = append(o.entries, chunkEntry{topic: m.Topic, time: m.Time, sortTime: latest, from: from, to: len(o.data)})
	return true
}

func (o *ordered) problem(message string) *problem.Problem { return atByte(o.name, o.place, message) }

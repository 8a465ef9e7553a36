package waits

import (
	"maps"
	"slices"
	"time"

	"callboard/bridge/clientapi"
	"callboard/subscribe/protocol"
)

const (
	// maxBatchBytes bounds the matches of one reply, apart from its first.
	maxBatchBytes = 256 << 10
	// maxUnasked is the number of items without a match from which a reply is due, so that they are acknowledged.
	maxUnasked = 256
)

// item is one number of a source's sequence.
type item struct {
	source  string
	seq     uint64
	match   *protocol.Notify // nil: there is nothing for the program
	arrived time.Time
	isLapse bool // its state is blind, and an earlier one of its robot was not
}

// inbox holds what a wait has received and its client has not been given. The broker's window bounds it.
type inbox struct {
	items       []item
	matches     int  // among the items
	keepsLatest bool // a match replaces that of the same device
}

func (in *inbox) isReady() bool { return in.matches > 0 || len(in.items) >= maxUnasked }

// add puts a match that replaces another in its place, so that a fast robot does not keep the others waiting.
func (in *inbox) add(next item) {
	if in.keepsLatest {
		if i := slices.IndexFunc(in.items, next.replaces); i >= 0 {
			in.items[i] = next
			return
		}
	}
	if next.match != nil {
		in.matches++
	}
	in.items = append(in.items, next)
}

func (it item) replaces(old item) bool {
	a, b := it.match, old.match
	if a == nil || b == nil {
		return a == b && it.source == old.source
	}
	return it.source == old.source && a.Robot == b.Robot && a.Interface == b.Interface && a.Index == b.Index
}

// take removes the next matches, and notes their numbers. It also returns when the first arrived.
func (in *inbox) take(given map[string]uint64) (matches []protocol.Notify, firstArrived time.Time) {
	size := 0
	isFull := func() bool { return size >= maxBatchBytes || in.keepsLatest && len(matches) > 0 }
	for len(in.items) > 0 && (in.items[0].match == nil || !isFull()) {
		next := in.items[0]
		in.items[0] = item{}
		in.items = in.items[1:]
		given[next.source] = max(given[next.source], next.seq)
		if next.match == nil {
			continue
		}
		if matches == nil {
			firstArrived = next.arrived
		}
		match := inJSON(*next.match)
		matches = append(matches, match)
		size += len(match.Reading) + len(match.Messages) + len(match.Subscriptions[0].Values) + len(match.Robot) + len(match.Source)
		in.matches--
	}
	return matches, firstArrived
}

// received returns the last number of each source, given those that have been taken.
func (in *inbox) received(given map[string]uint64) map[string]uint64 {
	all := maps.Clone(given)
	for _, it := range in.items {
		all[it.source] = max(all[it.source], it.seq)
	}
	return all
}

// matchOf returns the program's part of a notification, or nil.
func matchOf(n protocol.Notify) *protocol.Notify {
	i := slices.IndexFunc(n.Subscriptions, func(m protocol.Matched) bool { return m.ID == protocol.WaitID })
	if i < 0 {
		return nil
	}
	n.Op = protocol.OpNotify
	n.Subscriptions = []protocol.Matched{n.Subscriptions[i]}
	return &n
}

// inJSON unpacks a result of matchOf.
func inJSON(n protocol.Notify) protocol.Notify {
	if n.Reading != nil {
		n.Reading = clientapi.ReadingJSON(n.Reading)
	}
	if values := n.Subscriptions[0].Values; values != nil {
		n.Subscriptions[0].Values = clientapi.ReadingJSON(values)
	}
	return n
}

// dropSource removes the items of a sequence that has ended.
func (in *inbox) dropSource(source string) {
	in.items = slices.DeleteFunc(in.items, func(it item) bool {
		if it.source == source && it.match != nil {
			in.matches--
		}
		return it.source == source
	})
}

// cutAt removes the first match that meets a test, and all later items. It returns that match, or nil.
func (in *inbox) cutAt(test func(item) bool) *protocol.Notify {
	matches := 0
	for i, it := range in.items {
		if it.match == nil {
			continue
		}
		if test(it) {
			in.items = in.items[:i]
			in.matches = matches
			return it.match
		}
		matches++
	}
	return nil
}

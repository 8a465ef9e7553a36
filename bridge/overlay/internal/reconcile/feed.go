package reconcile

import (
	"cmp"
	"slices"

	"callboard/bridge/overlay/base"
)

// Event is a change in a source's roster.
type Event struct {
	Version uint64
	Name    string // of a robot or a device
	State   string // protocol.RobotUp, RobotAway or RobotOverflow
	Since   base.Instant
	Lost    *uint64
}

// Sort puts events in the order of their versions.
func Sort(events []Event) {
	slices.SortStableFunc(events, func(a, b Event) int { return cmp.Compare(a.Version, b.Version) })
}

// Feed holds one source's events until a client has had the readings before them.
type Feed struct {
	At     uint64 // the client has had the events up to this version; 0: it is new to the source
	Start  uint64 // where a client that was new started
	Hello  uint64 // the version that the client's hello named; 0: none
	Untold bool   // the client may lack Start
	Loaded bool   // all later events are queued; otherwise they must be derived from the roster
	events []Event

	Skipped Range // the numbers that were skipped just before version At, as the client has them
}

// Range is the sequence numbers from From up to, but not including, To.
type Range struct{ From, To uint64 }

// Has reports whether a number is in the range.
func (r Range) Has(seq uint64) bool { return r.From <= seq && seq < r.To }

// Add queues an event, in order. A feed that exceeds the limit must be loaded again.
func (f *Feed) Add(e Event, limit int) {
	switch {
	case !f.Loaded || e.Version <= f.At:
	case len(f.events) < limit:
		f.events = append(f.events, e)
	default:
		f.Unload()
	}
}

// Unload empties the queue.
func (f *Feed) Unload() { f.Loaded, f.events = false, nil }

// Pending reports whether events are queued.
func (f *Feed) Pending() bool { return len(f.events) > 0 }

// Advance returns the events up to a version. A client that is new to the source starts
// there, and gets none of them.
func (f *Feed) Advance(version uint64) (due []Event) {
	n := 0
	for n < len(f.events) && f.events[n].Version <= version {
		n++
	}
	if f.At != 0 {
		due = f.events[:n]
	} else {
		f.Start = max(version, 1)
	}
	if f.At, f.events = max(f.At, version, 1), f.events[n:]; len(f.events) == 0 {
		f.events = nil
	}
	return due
}

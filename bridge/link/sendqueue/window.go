package sendqueue

import "time"

const (
	// targetDelay is how long data may wait in the queues of the kernel, routers and tunnels.
	targetDelay = 300 * time.Millisecond
	// valveInterval is how often a full window still lets a small round through. It is below
	// targetDelay, so a neighbour that was only held up finds a mark that is not late.
	valveInterval = 250 * time.Millisecond
	// lateSpan is how long marks must keep arriving late to show a standing queue.
	lateSpan = 500 * time.Millisecond
	// After maxFits in a row, only the valve sends until the queue has drained or proved to be none.
	maxFits = 3
	// noticeableDelay is the least delay, or change of it, that shows a queue.
	noticeableDelay = 50 * time.Millisecond

	firstWindow = 16 << 10 // bytes, as TCP's
	minWindow   = 4 << 10
	maxGrowth   = 2 // in one round trip

	// A mark follows at least markBytes, and comes each markInterval or quarter of the window.
	markBytes    = 1 << 10
	markInterval = 50 * time.Millisecond
)

// Window limits the bytes in flight on a link, because a Queue cannot reorder those. The sender
// puts marks into its stream, and the receiver reports when each has arrived. Times count from
// the start of the session, on the clock of the side that takes them.
type Window struct {
	limit           int64 // bytes
	written         int64
	confirmed       int64
	writtenWithRoom int64 // written, after the latest write that found room
	writtenAt       time.Duration
	knowsRate       bool // the limit was fitted to the present path

	forCommands commandLimit

	marks    []mark // in flight
	lastMark mark

	hasBase   bool
	baseDelay time.Duration // least time from a mark to its arrival, with the offset of the clocks
	late      *lateRun      // nil: the latest mark was in time
	fits      int           // of the limit, since then
}

type mark struct {
	offset   int64 // bytes before it
	inFlight int64 // of those
	limit    int64 // of those
	sentAt   time.Duration
	isValve  bool // the window was full before its write
	// followsNoBacklog says that its write was short, and only those of a full window were in flight.
	followsNoBacklog bool
}

// lateRun describes consecutive marks that were late. All but the last field are of the first.
type lateRun struct {
	offset      int64
	arrivedAt   time.Duration // on the receiver's clock
	queued      time.Duration
	isValveOnly bool
}

// NewWindow returns the window of a new session.
func NewWindow() *Window {
	return &Window{limit: firstWindow, forCommands: commandLimit{bytes: minWindow}}
}

// IsFull reports whether as many bytes are in flight as the link can carry in time.
func (w *Window) IsFull() bool { return w.Room() <= 0 }

// Room returns how many more bytes may be in flight.
func (w *Window) Room() int64 {
	if w.fits >= maxFits {
		return 0
	}
	return w.presentLimit() - (w.written - w.confirmed)
}

func (w *Window) presentLimit() int64 {
	if w.forCommands.isOn {
		return min(w.limit, w.forCommands.bytes)
	}
	return w.limit
}

// Wait returns how long the next round must wait, unless a receipt comes first.
func (w *Window) Wait(now time.Duration) time.Duration {
	if !w.IsFull() {
		return 0
	}
	return max(0, w.writtenAt+valveInterval-now)
}

// NoteWrite takes the size of a write with messages, and reports whether a mark must end it.
func (w *Window) NoteWrite(bytes int, now time.Duration) (needsMark bool) {
	isValve := w.IsFull()
	followsNoBacklog := w.confirmed >= w.writtenWithRoom && bytes < 2*markBytes
	w.written += int64(bytes)
	if !isValve {
		w.writtenWithRoom = w.written
	}
	w.writtenAt = now
	unmarked := w.written - w.lastMark.offset
	isDue := unmarked >= w.limit/4 || now-w.lastMark.sentAt >= markInterval
	if !w.IsFull() && (unmarked < markBytes || !isDue) {
		return false
	}
	w.lastMark = mark{offset: w.written, inFlight: w.written - w.confirmed, sentAt: now, isValve: isValve}
	w.lastMark.limit = w.presentLimit()
	w.lastMark.followsNoBacklog = followsNoBacklog
	w.marks = append(w.marks, w.lastMark)
	return true
}

// Confirm takes the receipt of the oldest mark in flight, and reports whether there is one.
func (w *Window) Confirm(arrivedAt, now time.Duration) (isExpected bool) {
	if len(w.marks) == 0 {
		return false
	}
	m := w.marks[0]
	w.marks = w.marks[1:]
	w.confirmed = m.offset

	roundTrip := max(now-m.sentAt, time.Microsecond)
	queued := w.queueingDelay(arrivedAt-m.sentAt, roundTrip)
	w.forCommands.confirm(m, roundTrip, queued, now)
	wantedTrip := roundTrip - queued + targetDelay
	if queued <= targetDelay {
		growth := min(maxGrowth, wantedTrip.Seconds()/roundTrip.Seconds())
		if queued < noticeableDelay && !w.knowsRate {
			growth = maxGrowth
		}
		w.limit = max(w.limit, int64(growth*float64(m.inFlight)))
		w.late = nil
		w.fits = 0
	} else {
		w.takeLate(lateRun{offset: m.offset, arrivedAt: arrivedAt, queued: queued, isValveOnly: m.isValve}, wantedTrip)
	}
	return true
}

// takeLate fits the limit to the link's rate, once marks have been late for long enough.
func (w *Window) takeLate(latest lateRun, wantedTrip time.Duration) {
	run := w.late
	if run == nil {
		w.late = &latest
		return
	}
	run.isValveOnly = run.isValveOnly && latest.isValveOnly
	span := latest.arrivedAt - run.arrivedAt
	if span < lateSpan {
		return
	}
	w.late = &latest
	isDraining := latest.queued < run.queued-noticeableDelay
	if run.isValveOnly && !isDraining { // the path itself has become longer
		w.baseDelay += latest.queued
		w.knowsRate = false
		w.fits = 0
		return
	}
	if w.fits >= maxFits { // the valve's rate is not the link's
		return
	}
	w.fits++
	rate := float64(latest.offset-run.offset) / span.Seconds()
	w.knowsRate = true
	w.limit = max(minWindow, int64(rate*wantedTrip.Seconds()))
}

// queueingDelay returns by how much a mark's delay exceeds the least one. It takes only one
// direction into account, because the neighbour's own backlog delays the receipts.
func (w *Window) queueingDelay(delay, roundTrip time.Duration) time.Duration {
	if !w.hasBase || delay < w.baseDelay {
		w.hasBase = true
		w.baseDelay = delay
	}
	w.baseDelay = max(w.baseDelay, delay-roundTrip) // the clocks drift
	return delay - w.baseDelay
}

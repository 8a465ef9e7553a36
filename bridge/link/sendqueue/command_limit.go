package sendqueue

import "time"

const (
	// commandDelay replaces targetDelay for commandSpan after a command, whose age includes that wait.
	commandDelay = 50 * time.Millisecond
	commandSpan  = 3 * time.Second

	// For nearLimitSpan after a queue, the limit grows only by slowGrowth in a round trip.
	// Late receipts overstate the bytes in flight, so growth by those would overshoot.
	nearLimitSpan = 500 * time.Millisecond
	slowGrowth    = 1.2
)

// commandLimit is the smaller limit of a Window while commands cross its link. It follows
// each mark at once, because a controller cannot wait until a standing queue has shown.
type commandLimit struct {
	bytes          int64
	until          time.Duration
	isOn           bool
	growsFrom      time.Duration // receipts come in bursts, so one early mark among late ones shows no room
	nearLimitUntil time.Duration
	// otherDelay is the part of the marks' delay that remains without a backlog in flight.
	// A longer path causes it, or other programs' traffic.
	otherDelay time.Duration
}

// confirm takes the receipt of a mark.
func (c *commandLimit) confirm(m mark, roundTrip, queued, now time.Duration) {
	c.isOn = now < c.until
	if m.followsNoBacklog || queued < c.otherDelay {
		c.otherDelay = queued
	}
	ownDelay := queued - c.otherDelay
	emptyTrip := roundTrip - ownDelay
	wantedDelay := max(commandDelay, emptyTrip/10) // or a long path would take minutes to fill
	wantedTrip := emptyTrip + wantedDelay
	factor := min(maxGrowth, wantedTrip.Seconds()/roundTrip.Seconds())
	if ownDelay > wantedDelay {
		fitted := int64(factor * float64(min(m.inFlight, m.limit))) // the last write may exceed the limit
		c.bytes = max(min(c.bytes, fitted), markBytes)
		c.growsFrom = now + roundTrip
		c.nearLimitUntil = now + nearLimitSpan
	} else if now >= c.growsFrom {
		grown := int64(factor * float64(m.inFlight))
		if now < c.nearLimitUntil {
			grown = min(grown, int64(slowGrowth*float64(m.limit)))
		}
		c.bytes = max(c.bytes, grown)
	}
}

// NoteCommand keeps the queues short for a while, at some cost in bandwidth on an uneven path.
func (w *Window) NoteCommand(now time.Duration) {
	w.forCommands.isOn = true
	w.forCommands.until = now + commandSpan
}

// RoundBytes returns how much of a round may be written. Beside commands, it must fit the window.
func (w *Window) RoundBytes(wanted int) int {
	if !w.forCommands.isOn {
		return wanted
	}
	return int(min(int64(wanted), max(w.Room(), markBytes/2)))
}

// AdmitsCall reports whether a short call, such as a command, may be written now. The limit for
// commands must not delay those.
func (w *Window) AdmitsCall() bool {
	return w.fits < maxFits && w.written-w.confirmed < w.limit
}

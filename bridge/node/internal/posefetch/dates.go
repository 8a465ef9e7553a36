package posefetch

import (
	"time"

	"callboard/bridge/internal/transit"
	"callboard/bridge/overlay"
)

// firstDate notes when a broker's clock has first dated a batch.
type firstDate struct {
	incarnation string
	arrivedAt   time.Time
}

// collectedAt returns the local time of a batch's date, or the zero time if it has none. Until the
// broker's clock has been sampled, all its batches count as being as old as the first.
func (f *fetcher) collectedAt(broker string, date transit.Date) time.Time {
	if date == (transit.Date{}) {
		return time.Time{}
	}
	if at, isKnown := f.clients.LocalTime(overlay.BrokerID(broker), date); isKnown {
		return at
	}
	if f.firstDates[broker].incarnation != date.Incarnation {
		f.firstDates[broker] = firstDate{date.Incarnation, time.Now()}
	}
	return f.firstDates[broker].arrivedAt
}

package subscribe

import (
	"math"

	"callboard/subscribe/view"
)

const (
	maxFailing = 256 // conditions of one robot; the others get only their error
	recovery   = 1   // s of readings without a failure that end it
)

// failures are a session's conditions that fail at present, by text.
type failures map[string]*failing

// failing is the latest failure of a condition.
type failing struct {
	message string
	fresh   bool // the current reading has failed
	device  string
	time    float64 // s
}

// note records that a condition has failed for the current reading, and reports whether that is new.
func (all failures) note(text string, message func() string) bool {
	if f := all[text]; f != nil {
		f.fresh = true
		return false
	}
	if len(all) >= maxFailing {
		return false
	}
	all[text] = &failing{message: message(), fresh: true}
	return true
}

// review ends the failures that a device's readings no longer repeat, and reports whether there were any.
func (all failures) review(a *view.Arrival) (ended bool) {
	for text, f := range all {
		if f.fresh {
			f.fresh = false
			f.device = a.Name
			f.time = a.Time
		} else if f.device == a.Name && !(math.Abs(a.Time-f.time) < recovery) {
			delete(all, text)
			ended = true
		}
	}
	return ended
}

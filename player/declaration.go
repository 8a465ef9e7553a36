package player

import (
	"cmp"
	"errors"
	"fmt"
	"math"
)

// Declaration is what a robot's settings say about the timing of a device or topic. The zero
// value declares nothing. Its JSON is a stored format.
type Declaration struct {
	Events bool    `json:"events,omitempty"` // it reports only changes
	Stream bool    `json:"stream,omitempty"` // it reports at a rate; a Period implies that
	Period float64 `json:"period,omitempty"` // s between its readings; 0: it is measured
	Clock  string  `json:"clock,omitempty"`  // ServerClock, OwnClock or ""
}

// The clocks that can stamp an input's readings.
const (
	ServerClock = "server" // stamps behind the server's clock are late
	OwnClock    = "own"    // a constant difference from that clock means nothing
)

// IsStream reports whether the input is declared to report at a rate.
func (d Declaration) IsStream() bool { return d.Stream || d.Period > 0 }

// With returns d with the parts that over declares replaced.
func (d Declaration) With(over Declaration) Declaration {
	clock := cmp.Or(over.Clock, d.Clock)
	if over.Events || over.IsStream() {
		d = over
	}
	d.Clock = clock
	return d
}

// Validate returns an error for a declaration that no settings can give.
func (d Declaration) Validate() error {
	switch {
	case !(d.Period >= 0) || math.IsInf(d.Period, 1):
		return fmt.Errorf("period is %v, expected a positive number of seconds", d.Period)
	case d.Events && d.IsStream():
		return errors.New("the input is declared as both events and a stream, expected one of them")
	case d.Clock != "" && d.Clock != ServerClock && d.Clock != OwnClock:
		return fmt.Errorf("clock is %.40q, expected %q or %q", d.Clock, ServerClock, OwnClock)
	}
	return nil
}

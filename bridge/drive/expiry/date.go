package expiry

import "time"

// Date is a time on the clock of the broker that has sent it. The zero value is no date.
type Date struct {
	Incarnation string        `wire:"1"` // of the clock
	Time        time.Duration `wire:"2"`
}

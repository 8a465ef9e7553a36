package queue

import (
	"testing"

	"callboard/subscribe/input"
	"callboard/subscribe/proximity"
)

func TestARestoredPlaceLastsWhileItsArgumentIsTrue(t *testing.T) {
	places := Places{Capacity: 2, Config: &Config{Issue: func(float64) int64 { return 9 }, Changed: func() {}}}
	places.Restore([]Place{{Argument: 1, Since: 1e6, Arrival: 101, Ticket: 7}})
	claim := Claim{Argument: 1, LimitID: 2}
	record := input.Record{Server: input.RealServer}
	for step, want := range []proximity.Value{
		{Number: 1, Since: 1e6, Ticket: 7},
		{Number: 0, Since: 1e6},
		{Number: 1, Since: 7e6, Ticket: 9},
	} {
		got := proximity.Value{Number: want.Number}
		places.Take(&claim, &got, int64(5+step)*1e6, float64(105+step), &record)
		if got != want || places.IsEmpty() != (want.Number == 0) {
			t.Errorf("step %d: got %+v with places %v, want %+v", step, got, places.All(), want)
		}
	}
}

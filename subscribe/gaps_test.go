package subscribe

import (
	"testing"

	"callboard/subscribe/protocol"
)

func TestAStandbyKnowsOfEarlierGaps(t *testing.T) {
	for _, text := range []string{"max_over(laser.min, 3) < 9 && time > 4", "elapsed(laser.min < 1) > 3"} {
		r := watching(t, protocol.Subscription{Condition: text})
		for step := range 20 {
			r.sees(laser0, float64(step)/10, 0.5+float64(step)/10)
		}
		r.sees(laser0, 6, 5)
		r.SetHistories(r.Histories())
		r.sees(laser0, 6.1, 6)
		if got := r.take(); len(got) > 0 {
			t.Errorf("%s: got %q just after a gap", text, got)
		}
	}
}

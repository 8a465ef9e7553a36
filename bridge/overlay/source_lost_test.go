package overlay

import (
	"slices"
	"testing"

	"callboard/subscribe/protocol"
)

// A state that changes inside a gap is resent once, unless a newer one follows.
func TestStateInGap(t *testing.T) {
	for _, c := range []struct {
		changes map[int]bool // by reading; 60 falls in the gap
		want    []bool
	}{
		{map[int]bool{0: true, 60: false}, []bool{true, false}},
		{map[int]bool{0: false, 60: true}, []bool{false, true}},
		{map[int]bool{0: true}, []bool{true}},
		{map[int]bool{60: true, 199: false}, []bool{false}},
	} {
		var cfg Config
		cfg.Inbox.Count = 50
		b, hits := busy(t, 1, "", cfg)
		b.edge.order[0].sorted()[0].Trigger = protocol.TriggerChange
		for i := range 200 {
			hit := hits[0]
			if state, ok := c.changes[i]; ok {
				hit.Names = []protocol.Matched{{ID: hit.Names[0].ID, State: &state}}
			}
			b.Step(4, &Matched{Reading: &Reading{Robot: "r0", Interface: "laser", JSON: []byte("{}")}, Hits: append(hits[:0:0], hit)})
		}
		var got []bool
		for period := range 8 {
			now := Instant(period) * Instant(Second)
			for _, o := range slices.Clone(b.Outputs()) {
				if n, ok := o.(*Notify); ok {
					if state := n.Subscriptions[0].State; state != nil {
						got = append(got, *state)
					}
					b.Step(now, &Ack{Conn: 1, Source: n.Source, Num: n.Seq})
				}
			}
			b.Step(now, &Tick{})
		}
		if gaps := b.Stats().Gaps; gaps != 1 || !slices.Equal(got, c.want) {
			t.Errorf("changes %v: got %v and %d gaps, want %v and 1 gap", c.changes, got, gaps, c.want)
		}
	}
}

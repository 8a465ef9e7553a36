package overlay

import (
	"encoding/json"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/subscribe/protocol"
)

// corrections is a connection's part of the sequence protocol.Corrections. It has a window
// but no buffer: a correction that is lost is derived again from the next hello.
type corrections struct {
	last, told uint64
	flight     []int // sizes of the unacknowledged ones, up to last
	bytes      int
	isFull     bool // a correction has found no room since the last acknowledgement
}

// correct sends a state, if the window has room.
func (b *edge) correct(s *session, st state) (sent bool) {
	c, r := &s.corrections, copyOf(st.Reading)
	if selected := s.subs[st.ID].Select; st.Values == nil && len(selected) > 0 { // programs expect their names
		unknown := make(map[string]any, len(selected))
		for name := range selected { // order does not matter
			unknown[name] = nil
		}
		st.Values, _ = json.Marshal(unknown)
	}
	names := []protocol.Matched{{ID: st.ID, State: new(st.Value), Values: st.Values, Blind: st.Blind}}
	size := api.ItemSize(r, names)
	b.setUnsettled(s, true)
	if len(c.flight) >= s.conn.window || len(c.flight) > 0 && c.bytes+size > b.windowBytes {
		c.isFull = true
		return false
	}
	c.last++
	b.stats.Notified++
	b.put(&api.Notify{Conn: s.conn.id, Source: protocol.Corrections, Seq: c.last, Skipped: c.last - c.told - 1, Reading: r, Subscriptions: names})
	c.told, c.flight, c.bytes = c.last, append(c.flight, size), c.bytes+size
	reconcile.SetCorrected(&s.belief, st)
	return true
}

// ack frees the window up to a number.
func (c *corrections) ack(num uint64) {
	c.isFull = false
	for uint64(len(c.flight)) > c.last-min(num, c.last) {
		c.bytes, c.flight = c.bytes-c.flight[0], c.flight[1:]
	}
}

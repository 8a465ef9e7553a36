package reconcile

import "callboard/subscribe/protocol"

// Fork says that an incarnation of a source numbered a sequence from First on.
type Fork struct{ Incarnation, First uint64 }

// History lists the incarnations that numbered a sequence, oldest first. A source whose
// store was rolled back reuses numbers, but never in the same incarnation. So two parties
// that agree on a cursor agree on everything before it.
type History []Fork

// Current returns the newest incarnation, or 0.
func (h History) Current() uint64 {
	if len(h) == 0 {
		return 0
	}
	return h[len(h)-1].Incarnation
}

// Shared returns the highest number that an incarnation shares with h, which ends at last.
func (h History) Shared(incarnation, last uint64) uint64 {
	for i := len(h) - 1; i >= 0; i-- {
		if h[i].Incarnation == incarnation {
			return last
		}
		last = h[i].First - 1
	}
	return 0
}

// Diverges reports whether a cursor is known to lie outside h, which ends at last.
func (h History) Diverges(c protocol.Cursor, last uint64) bool {
	return c.Incarnation != 0 && c.Seq > h.Shared(c.Incarnation, last)
}

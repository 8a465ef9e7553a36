package query

import "callboard/subscribe"

// heldNumber is the name under which a span keeps the range of the numbers of its held matches.
// No selected expression has it.
const heldNumber = ""

// heldValues joins a condition's episodes with the values of matches that wait for a tick. Those
// can arrive after their episode has ended, so the episodes are reported at the end of the run.
type heldValues struct {
	count    int      // of the matches so far
	values   [][]byte // by match
	episodes []Episode
}

// noteHeld is subscribe.SessionConfig.Held.
func (r *Robot) noteHeld(key subscribe.Key, id string, time float64) {
	if key != asked {
		return
	}
	condition := r.query.ids[id]
	held := &r.heldValues[condition]
	if ranges := r.rangesToWiden(condition); ranges != nil && !r.hides(time) {
		*ranges = addRange(*ranges, heldNumber, Range{float64(held.count), float64(held.count)})
	}
	held.count++
}

// reportEpisodes passes the episodes to a sink, with their values.
func (h *heldValues) reportEpisodes(sink func(Episode)) {
	for _, e := range h.episodes {
		numbers, hasMatches := e.Values[heldNumber]
		e.Values = nil
		for n := int(numbers.Min); hasMatches && n <= int(numbers.Max); n++ {
			e.Values = addValues(e.Values, h.values[n])
		}
		sink(e)
	}
	h.episodes = nil
}

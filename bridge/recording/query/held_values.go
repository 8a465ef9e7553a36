package query

import (
	"strconv"

	"callboard/subscribe"
)

// heldValues joins a condition's episodes with the values of matches that wait for a tick. Those
// can arrive after their episode has ended, so the episodes are reported at the end of the run.
// Consecutive matches of one span form a group. Until then, the span has the numbers of its groups in place of ranges.
type heldValues struct {
	groups   []map[string]Range
	waiting  []int // the group of each match that has no values yet, or noGroup
	episodes []Episode
}

const noGroup = -1

// noteHeld is subscribe.SessionConfig.Held.
func (r *Robot) noteHeld(key subscribe.Key, id string, time float64) {
	if key != asked {
		return
	}
	condition := r.query.ids[id]
	held := &r.heldValues[condition]
	group := noGroup
	if ranges := r.rangesToWiden(condition); ranges != nil && !r.hides(time) {
		group = held.joinGroup(ranges)
	}
	held.waiting = append(held.waiting, group)
}

// joinGroup returns the group for the next match of the span that has the given ranges.
func (h *heldValues) joinGroup(ranges *map[string]Range) int {
	latest := len(h.groups) - 1
	if _, has := (*ranges)[strconv.Itoa(latest)]; has {
		return latest
	}
	added := len(h.groups)
	h.groups = append(h.groups, nil)
	*ranges = addRange(*ranges, strconv.Itoa(added), Range{float64(added), float64(added)})
	return added
}

// takeValues takes the selected values of the oldest match that waits.
func (h *heldValues) takeValues(values []byte) {
	if group := h.waiting[0]; group != noGroup {
		h.groups[group] = addValues(h.groups[group], values)
	}
	h.waiting = h.waiting[1:]
}

// reportEpisodes passes the episodes to a sink, with their values.
func (h *heldValues) reportEpisodes(sink func(Episode)) {
	for _, e := range h.episodes {
		numbers := e.Values
		e.Values = nil
		for _, number := range numbers {
			e.Values = mergeRanges(e.Values, h.groups[int(number.Min)])
		}
		sink(e)
	}
	h.episodes = nil
}

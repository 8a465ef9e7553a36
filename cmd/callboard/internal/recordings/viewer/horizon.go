package viewer

import "callboard/player"

const (
	// maxLateness, in s, and minBeyond, in messages, are how long a recording must go on without
	// a message of the searched time before a search ends.
	maxLateness = 30
	minBeyond   = 100
)

// horizon finds the place in a trial after which a search need not read.
type horizon struct {
	unseen      map[string]bool         // the robots without a message so far
	firstBeyond map[robotDevice]float64 // timestamps in s, since the last message of the searched time
	beyond      int                     // messages since then
}

type robotDevice struct {
	robot string
	addr  player.Addr
}

func newHorizon(stretches []*stretch) *horizon {
	h := &horizon{unseen: map[string]bool{}, firstBeyond: map[robotDevice]float64{}}
	for _, s := range stretches {
		for _, robot := range s.Robots {
			h.unseen[robot] = true
		}
	}
	return h
}

// isPassed takes the next message. It compares a device's stamps only with each other, since
// a device may have its own clock.
func (h *horizon) isPassed(device robotDevice, stamp, lastSearched float64) bool {
	delete(h.unseen, device.robot)
	if stamp <= lastSearched {
		clear(h.firstBeyond)
		h.beyond = 0
		return false
	}
	h.beyond++
	first, isKnown := h.firstBeyond[device]
	if !isKnown {
		h.firstBeyond[device] = stamp
	}
	return isKnown && stamp-first > maxLateness && h.beyond >= minBeyond && len(h.unseen) == 0
}

package robottest

import (
	"slices"

	"callboard/subscribe/input"
)

// These are the exceptions of "Delays and clocks" in docs/reference/inputs.md. The checks have no others for clocks.

const longestAmbiguity = 60 // s

// lostBy returns the seconds by which a fault sets the clock back.
func lostBy(f fault) float64 {
	switch f.kind {
	case stepClock:
		return max(0, -f.size)
	case freezeClock:
		return f.to - f.from
	}
	return 0
}

// ambiguity returns for how long the stamps of a robot's healthy sensor may also be those of a late one: at most as long
// as the clock has lost so far, and as the interruptions that hid the loss. A new broker has missed all that came before.
func (w *world) ambiguity(robot int) float64 {
	if !w.clocks.datesScans() && w.scanners == 1 {
		return 0
	}
	lost := 0.0
	missed := 0.0
	for _, f := range w.faults {
		if f.from > w.now {
			continue
		}
		lost += lostBy(f)
		switch f.kind {
		case dropScans, freezeScans, loseScanner:
			if f.robot == robot {
				missed += f.to - f.from
			}
		case stall, disconnect, slowClients, throttle:
			missed += f.to - f.from
		case restart:
			missed = longestAmbiguity
		}
	}
	return min(lost, missed, longestAmbiguity)
}

// hiddenDelay returns how much of the age of a robot's latest scan no reply can show: time that the clock lost
// before the broker's first reply, or a step forward that it lost again before the next reply.
func (w *world) hiddenDelay(r *robot) (seconds float64) {
	if w.simulated || !w.clocks.datesScans() {
		return 0
	}
	repliesBefore := func(at float64) int {
		count, _ := slices.BinarySearch(w.active.replies, at)
		return count
	}
	for _, loss := range w.faults {
		if r.scannedAt > loss.to+input.MinTimeout+period { // the scans that precede the loss have timed out
			continue
		}
		if repliesBefore(loss.from) == 0 {
			seconds += lostBy(loss)
			continue
		}
		for _, gain := range w.faults {
			next := repliesBefore(gain.from)
			if gain.kind != stepClock || gain.size <= 0 || gain.from > r.scannedAt || next == len(w.active.replies) {
				continue
			}
			if unseen := min(loss.to, w.active.replies[next]) - max(loss.from, gain.from); unseen >= 0 && loss.kind == freezeClock {
				seconds += min(gain.size, unseen)
			} else if unseen >= 0 {
				seconds += min(gain.size, lostBy(loss))
			}
		}
	}
	return seconds
}

// episodeError returns by how much the length of a recorded episode can be wrong. One with a for can
// begin on one scanner's clock, and end on another's that has stepped back.
func (w *world) episodeError() float64 {
	if w.scanners == 1 || !w.clocks.scanner.isOwn || w.rules[obstacleRule].For == 0 {
		return 0
	}
	return w.steppedBack()
}

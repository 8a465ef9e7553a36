package ledger

import (
	"cmp"
	"context"
	"slices"

	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/player/joined"
)

// stopBook tracks which robot must send each owed stop. The ledger's lock guards it.
type stopBook struct {
	due     map[Robot][]Stop            // has every robot that assignStops has seen
	debtors map[Stop]int                // how many robots have the stop in due
	missing map[Robot][]joined.Borrowed // devices that can move, and that the latest connection lacked
	warned  map[Stop]bool
}

func (b *stopBook) add(r Robot, stops ...Stop) {
	for _, s := range stops {
		if !slices.Contains(b.due[r], s) {
			b.due[r] = append(b.due[r], s)
			b.debtors[s]++
		}
	}
}

// remove takes the stops that match from a robot.
func (b *stopBook) remove(r Robot, matches func(Stop) bool) {
	b.due[r] = slices.DeleteFunc(b.due[r], func(s Stop) bool {
		if !matches(s) {
			return false
		}
		b.debtors[s]--
		if b.debtors[s] == 0 {
			delete(b.debtors, s)
		}
		return true
	})
}

// waits reports whether a stop may be for a device that the robot's connection lacks.
func (b *stopBook) waits(r Robot, s Stop) bool {
	return slices.ContainsFunc(b.missing[r], func(d joined.Borrowed) bool {
		isAlias := s.Address == r.Server.Address && s.Device == d.AtHome().Addr().String()
		isOriginal := s.Address == d.Address && s.Device == d.Addr().String()
		return s.Device == "" || isAlias || isOriginal
	})
}

// waiting returns the robot's stops that cannot be sent.
func (b *stopBook) waiting(r Robot) []Stop {
	return slices.DeleteFunc(slices.Clone(b.due[r]), func(s Stop) bool { return !b.waits(r, s) })
}

// settled returns the stops that may be cleared once a robot has stopped. If robots
// share a stop, the last one clears it.
func (b *stopBook) settled(r Robot) []Stop {
	b.remove(r, func(s Stop) bool { return b.debtors[s] > 1 && !b.waits(r, s) })
	return slices.DeleteFunc(slices.Clone(b.due[r]), func(s Stop) bool { return b.waits(r, s) })
}

// retire forgets ended robots, and returns the stops that they still owe.
func (b *stopBook) retire(ended []Legacy) (left []Stop) {
	for _, legacy := range ended {
		if legacy.OwesStop {
			left = append(left, b.due[legacy.Robot]...)
		} else {
			left = append(left, b.waiting(legacy.Robot)...)
		}
		b.remove(legacy.Robot, func(Stop) bool { return true })
		delete(b.due, legacy.Robot)
		delete(b.missing, legacy.Robot)
	}
	return left
}

// OweStops records a stop for each of the robot's devices that can move. With none, the stop is
// owed to the robot as a whole.
func (l *Ledger) OweStops(ctx context.Context, r Robot, movable []player.Addr) error {
	stops := stopsOf(r, movable)
	l.mu.Lock()
	l.stops.add(r, stops...)
	l.mu.Unlock()
	return l.recordStops(ctx, r, stops, true)
}

// SetMissing takes the borrowed devices that a new connection lacks, whose stops stay recorded. It
// reports whether the robot must now send a stop that has waited for its device.
func (l *Ledger) SetMissing(r Robot, missing []player.Addr) (owesStop bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	waited := l.stops.waiting(r)
	delete(l.stops.missing, r)
	for _, d := range r.Server.Borrowed {
		alias := d.AtHome().Addr()
		if !slices.Contains(missing, alias) || !layout.Movable(d.Interf) {
			continue
		}
		if index, ok := r.Server.Layout.Stopper(alias); ok && index == r.Index {
			l.stops.missing[r] = append(l.stops.missing[r], d)
		}
	}
	return len(l.stops.waiting(r)) < len(waited)
}

// ClearStops records that a robot has stopped, except for its missing devices.
func (l *Ledger) ClearStops(ctx context.Context, r Robot) error {
	l.mu.Lock()
	stops := l.stops.settled(r)
	l.mu.Unlock()
	if err := l.recordStops(ctx, r, stops, false); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stops.remove(r, func(s Stop) bool { return slices.Contains(stops, s) })
	return nil
}

func (l *Ledger) recordStops(ctx context.Context, r Robot, stops []Stop, set bool) error {
	if l.config.Stops == nil {
		return nil
	}
	return l.config.Stops.Record(ctx, r.name(), stops, set)
}

func stopsOf(r Robot, movable []player.Addr) (stops []Stop) {
	for _, a := range movable {
		stops = append(stops, Stop{Robot: r.name(), Address: r.Server.Address, Device: a.String()})
	}
	if len(stops) == 0 {
		return []Stop{{Robot: r.name(), Address: r.Server.Address}}
	}
	return stops
}

// assignStops gives the stored stops and those in left to the robots that are new, and
// warns of each stop that may not reach its device. It requires l.mu.
func (l *Ledger) assignStops(left []Stop) {
	b := &l.stops
	all := newHeirs()
	fresh := map[Robot]bool{}
	assigned := map[Stop]bool{}
	for _, s := range l.servers {
		all.add(s)
		for _, r := range s.robots() {
			stops, seen := b.due[r]
			b.due[r] = stops
			fresh[r] = !seen
			for _, stop := range stops {
				assigned[stop] = true
			}
		}
	}
	if l.config.Stops != nil {
		left = append(left, l.config.Stops.Owed()...)
	}
	for _, stop := range left {
		if assigned[stop] {
			continue
		}
		robots, sure := all.ofStop(stop)
		robots = slices.DeleteFunc(robots, func(r Robot) bool { return !fresh[r] })
		for _, r := range robots {
			b.add(r, stop)
		}
		if (!sure || len(robots) == 0) && !b.warned[stop] {
			b.warned[stop] = true
			l.config.Logger.Warn("a stop is owed to a device that this broker does not read; check that it is not moving, or configure it again to stop it",
				"robot", stop.Robot, "player", cmp.Or(stop.Address, "unknown"), "device", cmp.Or(stop.Device, "unknown"))
		}
	}
}

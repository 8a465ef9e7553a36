package robots

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"

	"callboard/bridge/internal/owed"
	"callboard/player"
)

// OwedStop is a stop that is owed to a device of a Player server.
type OwedStop = owed.Stop

// StopStore durably records the stops that are owed. It must be safe for concurrent use.
type StopStore interface {
	// Record sets or clears stops on behalf of a robot. A motion that must end with a
	// stop starts only after they are set. Calls for one robot never overlap.
	Record(ctx context.Context, robot string, stops []OwedStop, owed bool) error
	// Owed returns the stops that are set, by any broker. A standby calls it after GoOn.
	Owed() []OwedStop
}

// ledger tracks which robot must send each owed stop. Names and the grouping of devices
// can change between the motion and its stop.
type ledger struct {
	mu     sync.Mutex
	held   map[*robot][]OwedStop // has every robot that assignStops has seen
	warned map[OwedStop]bool

	holds holdLedger
}

func (l *ledger) hold(r *robot, stops []OwedStop) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.add(r, stops...)
}

func (l *ledger) add(r *robot, stops ...OwedStop) {
	for _, s := range stops {
		if !slices.Contains(l.held[r], s) {
			l.held[r] = append(l.held[r], s)
		}
	}
}

// settled returns the stops that may be cleared once a robot has stopped. If robots
// share a stop, the last one clears it.
func (l *ledger) settled(r *robot) []OwedStop {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held[r] = slices.DeleteFunc(l.held[r], func(s OwedStop) bool {
		for other, stops := range l.held {
			if other != r && slices.Contains(stops, s) {
				return true
			}
		}
		return false
	})
	return slices.Clone(l.held[r])
}

func (l *ledger) release(r *robot) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held[r] = nil
}

// inherits reports whether a robot that starts must send a stop.
func (r *Robots) inherits(one *robot) bool {
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	if _, seen := r.ledger.held[one]; !seen {
		r.assignStops(nil)
	}
	return len(r.ledger.held[one]) > 0
}

// reviewStops assigns the stored stops and holds once the broker is active, even if it has no robots.
func (r *Robots) reviewStops(ctx context.Context) {
	select {
	case <-r.active.passed():
		r.ledger.mu.Lock()
		defer r.ledger.mu.Unlock()
		r.assignStops(nil)
		r.assignHolds(nil)
	case <-ctx.Done():
	}
}

// handOver publishes a roster, and passes on the owed stops and the holds of the ended sessions.
func (r *Robots) handOver(all *roster, gone []*session) {
	l := &r.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	var left []OwedStop
	for _, s := range gone {
		for _, one := range s.robots {
			if one.pilot.owes() {
				left = append(left, l.held[one]...)
			}
			delete(l.held, one)
		}
	}
	r.publish(all)
	select {
	case <-r.active.passed():
		if r.running {
			r.assignStops(left)
		}
		if l.holds.servers != nil || r.running { // reviewStops may precede running
			r.assignHolds(gone)
		}
	default:
	}
}

// assignStops gives the stored stops and those in left to the robots that are new, and
// warns of each stop that may not reach its device. The caller holds the ledger's lock.
func (r *Robots) assignStops(left []OwedStop) {
	l, all := &r.ledger, r.now()
	fresh, held, at := map[*robot]bool{}, map[OwedStop]bool{}, map[string][]*session{}
	for _, s := range all.sessions {
		if s.client == nil {
			continue
		}
		at[s.server.Address] = append(at[s.server.Address], s)
		for _, one := range s.robots {
			stops, seen := l.held[one]
			l.held[one], fresh[one] = stops, !seen
			for _, stop := range stops {
				held[stop] = true
			}
		}
	}
	if r.config.Stops != nil {
		left = append(left, r.config.Stops.Owed()...)
	}
	for _, stop := range left {
		if held[stop] {
			continue
		}
		heirs, sure := heirsOf(stop, at[stop.Address], all.byName[stop.Robot])
		heirs = slices.DeleteFunc(heirs, func(one *robot) bool { return !fresh[one] })
		for _, one := range heirs {
			l.add(one, stop)
		}
		if (!sure || len(heirs) == 0) && !l.warned[stop] {
			l.warned[stop] = true
			r.log.Warn("a stop is owed to a device that this broker does not read; check that it is not moving, or configure it again to stop it",
				"robot", stop.Robot, "player", cmp.Or(stop.Address, "unknown"), "device", cmp.Or(stop.Device, "unknown"))
		}
	}
}

// heirsOf returns the robots that must send a stop, given the sessions with its address and
// the robot that now has its name, if any. sure is false if they may not have the device.
func heirsOf(stop OwedStop, sessions []*session, namesake *robot) (heirs []*robot, sure bool) {
	device, known := parseDevice(stop.Device)
	if !known && namesake != nil && (stop.Address == "" || slices.Contains(sessions, namesake.session)) {
		return []*robot{namesake}, true
	}
	for _, s := range sessions {
		if !known { // any device of the server
			heirs = append(heirs, s.robots...)
		} else if one := s.stopperOf(device); one != nil {
			heirs = append(heirs, one)
		}
	}
	if len(heirs) == 0 && namesake != nil { // its address may be spelt differently, or have changed
		return []*robot{namesake}, false
	}
	return heirs, true
}

// parseDevice is the inverse of player.Addr.String.
func parseDevice(device string) (a player.Addr, ok bool) {
	name, number, _ := strings.Cut(device, ":")
	interf, ok := player.ParseInterface(name)
	index, err := strconv.ParseUint(number, 10, 16)
	return player.Addr{Interf: interf, Index: uint16(index)}, ok && err == nil
}

package robots

import (
	"context"
	"slices"
	"time"

	"callboard/bridge/internal/motion"
	"callboard/player"
)

// inherit passes a stop that an earlier broker or session owes to the machine.
func (p *pilot) inherit() {
	r := p.robot.session.owner
	if owed := r.config.Owed; r.inherits(p.robot) || owed != nil && owed(p.robot.name) {
		p.update((*motion.Machine).Inherit)
	}
}

// succeed takes over from the ended pilot of a replaced session. Owed stops follow their
// devices instead: see ledger.
func (p *pilot) succeed(old *pilot) {
	p.motorsOff.Store(old.motorsOff.Load())
}

// owes reports whether the pilot's successor must stop the robot.
func (p *pilot) owes() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.machine.Owes()
}

func (p *pilot) record(ctx context.Context, owed bool) {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	r := p.robot.session.owner
	var stops []OwedStop
	if owed {
		stops = p.robot.stops()
		r.ledger.hold(p.robot, stops)
	} else {
		stops = r.ledger.settled(p.robot)
	}
	var err error
	if store := r.config.Stops; store != nil {
		err = store.Record(ctx, p.robot.name, stops, owed)
	}
	if owe := r.config.Owe; owe != nil && err == nil {
		err = owe(ctx, p.robot.name, owed)
	}
	if !owed && err == nil {
		r.ledger.release(p.robot)
	}
	p.update(func(m *motion.Machine) { m.Recorded(time.Now(), owed, err) })
}

// stops returns a stop for each of the robot's devices that can move.
func (r *robot) stops() (stops []OwedStop) {
	s := r.session
	listed, _ := s.client.Devices() // none, if the connection has just ended
	for _, a := range listed {
		if movable(a.Interf) && s.stopperOf(a) == r {
			stops = append(stops, OwedStop{Robot: r.name, Address: s.server.Address, Device: a.String()})
		}
	}
	if len(stops) == 0 {
		return []OwedStop{{Robot: r.name, Address: s.server.Address}}
	}
	return stops
}

// stopperOf returns the robot whose pilot stops a device, or nil.
func (s *session) stopperOf(a player.Addr) *robot {
	r := s.robotOf(a)
	if r == nil && len(s.robots) == 1 && (len(s.robots[0].patterns) == 0 || slices.Contains(s.robots[0].patterns, "*")) {
		return s.robots[0] // the gateway also serves devices that conditions cannot use
	}
	return r
}

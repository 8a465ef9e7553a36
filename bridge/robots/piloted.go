package robots

import (
	"slices"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/drive/ledger"
	"callboard/bridge/drive/pilot"
	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/subscribe"
)

// newPilot returns the pilot of the robot with an index in its session.
func (r *Robots) newPilot(one *robot, index int) *pilot.Pilot {
	s := one.session
	c := pilot.Config{
		Name:       one.name,
		Settings:   s.server.Settings[one.name],
		Robot:      piloted{one},
		Server:     &s.commanded,
		Simulation: s.simulationServer,
		Orders:     &r.orders,
		Leases:     &r.leases,
		Ledger:     r.ledger,
		Account:    ledger.Robot{Server: &s.configured, Index: index},
		Active:     r.active.passed(),
		Fence:      r.config.Fence,
		Stranded:   r.config.Stranded,
		Clock:      r.config.Clock,
		Logger:     r.log,
		RobotLog:   r.comings,
		RuleLog:    r.ruleLog,
	}
	if s.server.Drive != nil {
		c.Drive = s.server.Drive(one.name)
	}
	return pilot.New(c)
}

// connectPilots reports a new connection with the server's devices to the pilots.
func (s *session) connectPilots(listed []player.Addr) {
	devices := make([][]player.Addr, len(s.robots))
	for _, a := range listed {
		if !layout.Movable(a.Interf) {
			continue
		}
		if i, ok := s.configured.Layout.Stopper(a); ok {
			devices[i] = append(devices[i], layout.Bare(a))
		}
	}
	missing := s.client.Missing()
	for i, r := range s.robots {
		r.pilot.SetMissing(missing)
		r.pilot.Connected(devices[i], s.simulated.Load())
	}
}

// piloted implements pilot.Robot.
type piloted struct{ *robot }

func (r piloted) IsUp() bool { return r.isUp() }

func (r piloted) Devices() []*player.Device {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.devices // a change replaces the slice
}

func (r piloted) IsDormant(a player.Addr) bool {
	return r.session.robotOf(a) == r.robot && r.session.isDormant(a)
}

func (r piloted) Correction() (player.Transform, bool) {
	if r.reckoning.tracker.Status().AwaitsReading {
		return player.Transform{}, false
	}
	r.session.testing.Lock()
	defer r.session.testing.Unlock()
	return r.matching.Correction()
}

func (r piloted) HasDoubtfulModel() bool { return r.session.annotator.HasDoubtfulModel(r.name) }

func (r piloted) HasLimitRules() bool {
	return slices.ContainsFunc(r.session.owner.rulebook.Load().rules, func(rule config.Rule) bool {
		return rule.Restricts() && subscribe.MatchesAny(rule.Robots, r.name)
	})
}

func (r piloted) LastPausedAt() time.Time {
	if micro := r.lastPausedAt.Load(); micro != 0 {
		return r.session.owner.config.Clock.Time(micro)
	}
	return time.Time{}
}

func (r piloted) Latching() (rules []string) {
	for _, rule := range r.guard.describe(1) {
		if rule.Latch && rule.State == RuleActive {
			rules = append(rules, rule.Name)
		}
	}
	return rules
}

func (r piloted) Commanded(moves bool) { r.matching.Commanded(moves) }

func (r piloted) Sent(h player.Header, body any) { r.clips.Sent(h, body) }

func (r piloted) Placing() (done func()) {
	r.matching.ExpectJump()
	return func() { r.session.annotator.Moved(r.name) }
}

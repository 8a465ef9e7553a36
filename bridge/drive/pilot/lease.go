package pilot

import (
	"context"
	"time"

	"callboard/bridge/drive/leases"
	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/sender"
	"callboard/internal/wake"
	"callboard/subscribe/protocol"
)

// renew extends the sender's take or leased goal. It sends nothing to the robot.
func (p *Pilot) renew(ctx context.Context) (any, error) {
	if err := p.fence(ctx); err != nil {
		return nil, fail(protocol.Unavailable, "%s: %v", p.name, err)
	}
	var r sender.Renewal
	p.update(func(m *motion.Machine) {
		from := sender.From(ctx)
		if r.State = m.Renew(time.Now(), from); r.State == sender.Limited {
			r.Reason = m.EndedBy(from.ID).Error()
		}
		if goal, rules := m.Paused(); goal != nil && goal.From.ID == from.ID {
			r.PausedBy = rules
		}
	})
	return r, nil
}

// VelocityOf implements leases.Robot.
func (p *Pilot) VelocityOf(program string) (v leases.Velocity, isKnown bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	v.Robot = p.name
	v.IsRunning, v.Interruption, isKnown = p.machine.VelocityOf(program)
	return v, isKnown
}

// NoteWait implements leases.Robot.
func (p *Pilot) NoteWait(now time.Time, program string, end time.Time) {
	p.update(func(m *motion.Machine) { m.NoteWait(now, program, end) })
}

// HasEnded implements leases.Robot.
func (p *Pilot) HasEnded() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.ended
}

// ReviewLeases implements leases.Robot.
func (p *Pilot) ReviewLeases() { wake.Signal(p.wake) }

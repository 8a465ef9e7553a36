package pilot

import (
	"context"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/planners"
)

// shownPause is the paused goal that a planner's state shows as being followed.
type shownPause struct{ goal *motion.Command }

// follow must be called after the machine has chosen an action, and before that is performed.
func (s *shownPause) follow(m *motion.Machine, outcomes *planners.Outcomes) {
	goal, _ := m.Paused()
	if goal == s.goal {
		return
	}
	if old := s.goal; old != nil && (goal == nil || goal.Device != old.Device) {
		outcomes.EndPause(old.Device, old.Started())
	}
	if goal != nil {
		outcomes.Pause(goal.Device, goal.Payload.(*task).body)
	}
	s.goal = goal
}

// resend writes a paused goal for a base.
func (p *Pilot) resend(ctx context.Context, a motion.Action) {
	ctx, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	t := a.Command.Payload.(*task)
	err := p.server.Connection.Send(ctx, a.Command.Device, t.subtype, t.body)
	if err == nil {
		p.wrote(a, t.subtype, t.body)
	} else {
		p.warnNotResumed(err)
	}
	p.update(func(m *motion.Machine) { m.Sent(time.Now(), a.Command, err) })
}

func (p *Pilot) warnNotResumed(err error) {
	p.config.RuleLog.Warn("a paused goal could not be resumed", "robot", p.name, "error", err)
}

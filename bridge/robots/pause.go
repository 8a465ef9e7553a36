package robots

import (
	"context"
	"time"

	"callboard/bridge/internal/guide"
	"callboard/bridge/internal/motion"
	"callboard/subscribe/protocol"
)

// shownPause is the paused goal that a planner's state shows as being followed.
type shownPause struct{ goal *motion.Command }

// follow must be called after the machine has chosen an action, and before that is performed.
func (s *shownPause) follow(m *motion.Machine, outcomes *guide.Outcomes) {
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
func (p *pilot) resend(ctx context.Context, a motion.Action) {
	ctx, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	t := a.Command.Payload.(*task)
	err := p.robot.session.client.Send(ctx, a.Command.Device, t.subtype, t.body)
	if err == nil {
		p.wrote(a, t.subtype, t.body)
	} else {
		p.warnNotResumed(err)
	}
	p.update(func(m *motion.Machine) { m.Sent(time.Now(), a.Command, err) })
}

func (p *pilot) warnNotResumed(err error) {
	p.robot.session.owner.ruleLog.Warn("a paused goal could not be resumed", "robot", p.robot.name, "error", err)
}

// outcome is result, or the rules that have paused a goal.
func (t *task) outcome() any {
	if t.pausedBy != nil {
		return protocol.Paused{PausedBy: t.pausedBy}
	}
	return t.result()
}

// PausedBy returns the rules that have paused a robot's goal. The robot must have been added.
func (l *Local) PausedBy(robot string) []string {
	_, rules := l.byName[robot].machine.Paused()
	return rules
}

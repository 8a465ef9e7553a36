package robots

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/internal/motion"
	"callboard/player"
	"callboard/subscribe/protocol"
	"callboard/subscribe/query"
)

const limitLogEach = 10 * time.Second

// Hold is a rule that limits a robot at present.
type Hold struct {
	Rule  string
	Limit config.Limit
	Blind string // the input that the rule lacks; "": its condition holds
}

// Holds returns the rules that limit a robot, given their states by index.
func Holds(rules []config.Rule, state func(rule int) query.RuleState) (holds []Hold) {
	for i := range rules {
		if s := state(i); rules[i].Limits(s) && !rules[i].Passive {
			holds = append(holds, Hold{rules[i].Name, *rules[i].Limit, s.Lack.String()})
		}
	}
	return holds
}

func limitsOf(holds []Hold) (all []motion.Limit) {
	bound := func(v *float64) float64 {
		if v == nil {
			return math.Inf(1)
		}
		return *v
	}
	for _, h := range holds {
		l := h.Limit
		all = append(all, motion.Limit{
			Rule: h.Rule, Blind: h.Blind,
			Forward: bound(l.Forward), Backward: bound(l.Backward), Sideways: bound(l.Sideways), Speed: bound(l.Speed), Turn: bound(l.Turn),
		})
	}
	return all
}

// restrict replaces the limits in force. It does not block.
func (p *pilot) restrict(holds []Hold) {
	p.update(func(m *motion.Machine) { m.Restrict(limitsOf(holds)) })
}

// Restrict replaces the limits in force on a robot, and reduces its velocity at once.
// The robot must have been added.
func (l *Local) Restrict(robot string, holds []Hold) {
	r := l.byName[robot]
	r.machine.Restrict(limitsOf(holds))
	r.run(l.clock())
}

// reduce sends the running velocity again, within the limits.
func (p *pilot) reduce(ctx context.Context, a motion.Action) {
	ctx, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	t := a.Command.Payload.(*task)
	body := t.bodyFor(a)
	err := p.robot.session.client.Send(ctx, a.Device, t.subtype, body)
	if err == nil {
		p.wrote(a, t.subtype, body)
	} else {
		p.robot.session.owner.ruleLog.Warn("could not reduce a robot's velocity; stopping it", "robot", p.robot.name, "error", err)
	}
	p.update(func(m *motion.Machine) { m.Reduced(a, err) })
}

// wrote notes the motion or stop that a Send or Reduce has written.
func (p *pilot) wrote(a motion.Action, subtype uint8, body any) {
	c := a.Command
	p.driven[c.Device] = true
	p.report(c.Device, subtype, body)
	if a.Reduction != nil && math.Hypot(a.Twist.Linear[0], a.Twist.Linear[1]) < visibleRate {
		body = nil // a rule holds the robot, and a car cannot turn on the spot
	}
	p.watch.expect(c.Device, body)
	if a.Reduction == nil {
		return
	}
	p.mu.Lock()
	for _, rule := range a.LimitedBy {
		p.reductions[rule]++
	}
	p.mu.Unlock()
	if c.Streamed {
		p.logLimit("a rule reduced the velocity of a Player program", c, a.LimitedBy)
	}
}

// report passes a written motion or stop to p.sent.
func (p *pilot) report(a player.Addr, subtype uint8, body any) {
	p.noteCommand(a, body)
	if p.sent != nil {
		p.sent(player.Header{Addr: a, Type: player.Command, Subtype: subtype}, body)
	}
}

// noteRefusal counts a command that limits rejected with err, if they did.
func (p *pilot) noteRefusal(c *motion.Command, err error) {
	refusal, ok := errors.AsType[*motion.LimitError](err)
	if !ok {
		return
	}
	var rules []string
	p.mu.Lock()
	for _, l := range refusal.Limits {
		p.refusals[l.Rule]++
		rules = append(rules, l.Rule)
	}
	p.mu.Unlock()
	if c.Streamed {
		p.logLimit("a rule refused a command of a Player program", c, rules)
	}
}

// limitLine is the last line that logLimit logged with some message.
type limitLine struct {
	program string
	rules   []string
	at      time.Time
}

// logLimit tells the operator what a Player program cannot be told. A program repeats its
// command all the time, so a line that says the same is logged only once in limitLogEach.
func (p *pilot) logLimit(message string, c *motion.Command, rules []string) {
	if last := p.logged[message]; last.program != c.From.ID || !slices.Equal(last.rules, rules) || time.Since(last.at) >= limitLogEach {
		p.logged[message] = limitLine{c.From.ID, rules, time.Now()}
		p.robot.session.owner.ruleLog.Warn(message, "rule", strings.Join(rules, ","), "robot", p.robot.name, "program", c.From.Name)
	}
}

// result returns the result of a command that has none of its own.
func (t *task) result() any {
	if t.limitedBy == nil {
		return nil
	}
	return protocol.Limited{LimitedBy: t.limitedBy}
}

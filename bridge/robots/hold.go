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

	Pauses   bool // it pauses goals instead of ending them
	Exceeded bool // with Pauses: the measured velocity is above the limit, or unknown
}

// Holds returns the rules that limit a robot, given their states by index. It has no measurements,
// so computed bounds act as 0 and goals pause; see Restraint.
func Holds(rules []config.Rule, state func(rule int) query.RuleState) (holds []Hold) {
	for i := range rules {
		if s := state(i); rules[i].Limits(s) && !rules[i].Passive {
			holds = append(holds, holdOf(&rules[i], s))
		}
	}
	return holds
}

// holdOf requires a state in which the rule limits the robot.
func holdOf(rule *config.Rule, s query.RuleState) Hold {
	h := Hold{Rule: rule.Name, Limit: fullStop, Blind: s.Lack.String(), Pauses: rule.Goals == config.GoalsPause}
	h.Exceeded = h.Pauses
	if !rule.StopsBlind(s) {
		h.Limit = *rule.Limit
	}
	return h
}

func (h Hold) motionLimit(valueOf func(expression string) float64) motion.Limit {
	bound := func(v *float64, expression string) float64 {
		switch {
		case expression != "":
			return valueOf(expression)
		case v == nil:
			return math.Inf(1)
		}
		return *v
	}
	l := &h.Limit
	return motion.Limit{
		Rule: h.Rule, Blind: h.Blind, Pauses: h.Pauses, Exceeded: h.Exceeded,
		Forward:  bound(l.Forward, l.Computed.Forward),
		Backward: bound(l.Backward, l.Computed.Backward),
		Sideways: bound(l.Sideways, l.Computed.Sideways),
		Speed:    bound(l.Speed, l.Computed.Speed),
		Turn:     bound(l.Turn, l.Computed.Turn),
	}
}

func limitsOf(holds []Hold) (all []motion.Limit) {
	for _, h := range holds {
		all = append(all, h.motionLimit(func(string) float64 { return 0 }))
	}
	return all
}

// restrict replaces the limits in force. It does not block.
func (p *pilot) restrict(limits []motion.Limit) {
	p.update(func(m *motion.Machine) { m.Restrict(limits) })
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
	err := p.write(ctx, a.Device, t.subtype, body)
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
		p.logLimit("a rule reduced the velocity of "+streamerOf(c), c, a.LimitedBy)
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
		p.logLimit("a rule refused a command of "+streamerOf(c), c, rules)
	}
}

// streamerOf describes the sender of a streamed command.
func streamerOf(c *motion.Command) string {
	if c.Yields {
		return "the input topic"
	}
	return "a Player program"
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

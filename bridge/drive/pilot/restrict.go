package pilot

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/player"
)

const limitLogEach = 10 * time.Second

// Restrict replaces the limits in force, and the names of the robot's rules that have a latch. It does not block.
func (p *Pilot) Restrict(limits []motion.Limit, latches []string) {
	p.update(func(m *motion.Machine) {
		m.SetLatches(latches)
		m.Restrict(limits)
	})
}

// reduce sends the running velocity again, within the limits.
func (p *Pilot) reduce(ctx context.Context, a motion.Action) {
	ctx, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	t := a.Command.Payload.(*task)
	body := t.bodyFor(a)
	err := p.writeTiming(ctx, a)
	if err == nil {
		err = p.write(ctx, a.Device, t.subtype, body)
	}
	if err == nil {
		p.wrote(a, t.subtype, body)
	} else {
		p.config.RuleLog.Warn("could not reduce a robot's velocity; stopping it", "robot", p.name, "error", err)
	}
	p.update(func(m *motion.Machine) { m.Reduced(a, err) })
}

// wrote notes the motion or stop that a Send or Reduce has written.
func (p *Pilot) wrote(a motion.Action, subtype uint8, body any) {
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
		p.counts.Reductions[rule]++
	}
	p.mu.Unlock()
	if c.Streamed {
		p.logReduction(c, a.LimitedBy)
	}
}

// report passes a written motion or stop to the robot.
func (p *Pilot) report(a player.Addr, subtype uint8, body any) {
	p.noteCommand(a, body)
	p.robot.Sent(player.Header{Addr: a, Type: player.Command, Subtype: subtype}, body)
}

// noteRefusal counts a command that limits rejected with err, if they did.
func (p *Pilot) noteRefusal(c *motion.Command, err error) {
	refusal, ok := errors.AsType[*motion.LimitError](err)
	if !ok {
		return
	}
	var rules []string
	p.mu.Lock()
	for _, l := range refusal.Limits {
		p.counts.Refusals[l.Rule]++
		rules = append(rules, l.Rule)
	}
	p.mu.Unlock()
	message := "a rule refused a command of " + streamerOf(c)
	if c.Streamed && p.isLineDue(message, c, rules) {
		p.config.RuleLog.Warn(message, "rule", strings.Join(rules, ","), "robot", p.name, "program", c.From.Name)
	}
}

// streamerOf describes the sender of a streamed command.
func streamerOf(c *motion.Command) string {
	if c.Yields {
		return "the input topic"
	}
	return "a Player program"
}

// logReduction warns of each rule that begins to limit a program. After that, it is the rule's ordinary work.
func (p *Pilot) logReduction(c *motion.Command, rules []string) {
	message := "a rule reduced the velocity of " + streamerOf(c)
	if p.logged[message].program != c.From.ID {
		p.reductions.Reset()
	}
	if !p.isLineDue(message, c, rules) {
		return
	}
	for _, rule := range rules {
		p.reductions.Warn(rule, message, "rule", rule, "robot", p.name, "program", c.From.Name)
	}
}

// limitLine is the last line that isLineDue allowed with some message.
type limitLine struct {
	program string
	rules   []string
	at      time.Time
}

// isLineDue reports whether to log what a Player program cannot be told, and records the line if so. A
// program repeats its command all the time, so a line that says the same is due only once in limitLogEach.
func (p *Pilot) isLineDue(message string, c *motion.Command, rules []string) bool {
	last := p.logged[message]
	if last.program == c.From.ID && slices.Equal(last.rules, rules) && time.Since(last.at) < limitLogEach {
		return false
	}
	p.logged[message] = limitLine{c.From.ID, rules, time.Now()}
	return true
}

// noteCommand notifies the robot of a motion or stop.
func (p *Pilot) noteCommand(device player.Addr, body any) {
	if moves, relevant := MovesBase(device, body); relevant {
		p.robot.Commanded(moves)
	}
}

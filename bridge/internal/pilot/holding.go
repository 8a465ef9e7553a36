package pilot

import (
	"context"
	"fmt"
	"strings"
	"time"

	"callboard/bridge/internal/motion"
	"callboard/subscribe/protocol"
)

// replyMargin is how long before its deadline a hold stops waiting for evidence, so that its
// sender still learns that the robot is held.
const replyMargin = 100 * time.Millisecond

func (o *order) changesHold() bool {
	name := o.known.name
	return name == protocol.CommandHold || name == protocol.CommandTake || name == protocol.CommandRelease
}

// applyHold passes a hold, take or release to a machine.
func (o *order) applyHold(now time.Time, m *motion.Machine, hold *motion.Hold) {
	switch o.known.name {
	case protocol.CommandHold:
		m.Hold(hold)
	case protocol.CommandTake:
		m.Take(now, hold, o.From)
	default:
		m.Unhold()
	}
}

// changeHold carries out hold, take or release. ctx ends with the ttl.
func (p *Pilot) changeHold(ctx context.Context, o *order) (any, error) {
	if err := p.applyHold(ctx, o); err != nil {
		return nil, err
	}
	p.config.RobotLog.Info("robot hold changed", "robot", p.name, "command", o.known.name, "by", o.From.Name)
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithDeadline(ctx, deadline.Add(-min(replyMargin, o.ttl/10)))
	defer cancel()
	state, unstored := p.awaitHold(ctx)
	if o.known.name == protocol.CommandRelease {
		return p.answerRelease(state, unstored)
	}
	return p.answerHold(o, state, unstored)
}

// applyHold applies a hold at once. A take or release allows motion, so it needs the fence,
// and gives way to a hold that arrives during that check.
func (p *Pilot) applyHold(ctx context.Context, o *order) (err error) {
	allowsMotion := o.known.name != protocol.CommandHold
	var before motion.HoldState
	if allowsMotion {
		select {
		case <-p.started:
			before, _ = p.holdState()
			err = p.fence(ctx)
		case <-ctx.Done():
			err = motion.ErrExpired
		}
	}
	if err != nil {
		return translate(err, "", o.name, o.known)
	}
	p.update(func(m *motion.Machine) {
		switch current := m.HoldState().Hold; {
		case p.ended:
			err = translate(motion.ErrEnded, "", o.name, o.known)
		case allowsMotion && current != nil && current != before.Hold:
			err = heldAgain(o.name, current)
		default:
			o.applyHold(time.Now(), m, &motion.Hold{By: o.From.Name, Since: p.now()})
		}
	})
	return err
}

// awaitHold returns holdState once the store has answered and a hold's stop is confirmed, or ctx ends.
func (p *Pilot) awaitHold(ctx context.Context) (motion.HoldState, string) {
	for {
		p.mu.Lock()
		if p.changed == nil {
			p.changed = make(chan struct{})
		}
		changed := p.changed
		p.mu.Unlock()
		state, unstored := p.holdState()
		if !state.Storing && (state.Hold == nil || state.Stopped) || ctx.Err() != nil {
			return state, unstored
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// holdState also returns why the state may not survive a restart or takeover; "" if it will.
func (p *Pilot) holdState() (state motion.HoldState, unstored string) {
	p.mu.Lock()
	state = p.machine.HoldState()
	p.mu.Unlock()
	switch {
	case state.Storing:
		unstored = "the store has not answered yet"
	case state.StoreErr != nil:
		unstored = state.StoreErr.Error()
	case state.Hold != nil:
		unstored = p.config.Ledger.Caveat(p.name)
	}
	return state, unstored
}

func (p *Pilot) answerHold(o *order, state motion.HoldState, unstored string) (any, error) {
	var warnings []string
	if unstored != "" {
		warnings = append(warnings, "the hold is not stored safely, so a restart or takeover may end it: "+unstored)
	}
	switch {
	case state.Hold == nil:
		return nil, fail(protocol.Conflict, "%s has been released in the meantime", o.name)
	case state.Refusal != nil:
		return nil, unconfirmedHold(o.name, state.Refusal.Error(), warnings)
	case !state.Stopped && !p.robot.IsUp():
		return nil, unconfirmedHold(o.name, "it is away, and is stopped when it returns", warnings)
	case !state.Stopped && p.drive != nil:
		return nil, unconfirmedHold(o.name, p.drive.Unrest(), warnings)
	case !state.Stopped:
		return nil, unconfirmedHold(o.name, "its Player server has not answered", warnings)
	case o.known.name == protocol.CommandTake && !state.Taken:
		return nil, heldAgain(o.name, state.Hold)
	}
	return holdResult(warnings), nil
}

func (p *Pilot) answerRelease(state motion.HoldState, unstored string) (any, error) {
	if state.Hold != nil {
		return nil, heldAgain(p.name, state.Hold)
	}
	warnings := stillTrue(p.robot.Latching())
	if unstored != "" {
		warnings = append(warnings, "the release is not stored, so a restart or takeover may hold the robot again: "+unstored)
	}
	return holdResult(warnings), nil
}

func unconfirmedHold(robot, why string, warnings []string) error {
	return fail(protocol.Unavailable, "%s is held, but its stop is not confirmed: %s", robot, strings.Join(append([]string{why}, warnings...), "; "))
}

func heldAgain(robot string, hold *motion.Hold) error {
	return fail(protocol.Conflict, "%s has been held by %s in the meantime", robot, hold.Holder())
}

func stillTrue(rules []string) (warnings []string) {
	for _, rule := range rules {
		warnings = append(warnings, fmt.Sprintf("the condition of rule %q is still true; it latches again only after it has been false", rule))
	}
	return warnings
}

func holdResult(warnings []string) any {
	if warnings == nil {
		return nil
	}
	return protocol.HoldResult{Warnings: warnings}
}

// Latch holds the robot on behalf of a rule. It does not block.
func (p *Pilot) Latch(rule string) {
	hold := &motion.Hold{Rule: rule, Since: p.now()}
	p.update(func(m *motion.Machine) { m.Hold(hold) })
}

// Hold describes the robot's hold, or returns nil.
func (p *Pilot) Hold() *protocol.Hold {
	state, unstored := p.holdState()
	hold := describeHold(state)
	if hold != nil {
		hold.Unstored = unstored
	}
	return hold
}

func describeHold(s motion.HoldState) *protocol.Hold {
	if s.Hold == nil {
		return nil
	}
	return &protocol.Hold{By: s.Hold.By, Rule: s.Hold.Rule, Since: s.Hold.Since, Taken: s.Taken, Confirmed: s.Stopped && s.Refusal == nil}
}

// noteHeldBack logs a refusal that a Player program cannot be told.
func (p *Pilot) noteHeldBack(c *motion.Command, hold *motion.Hold) {
	message := "a hold refused a command of " + streamerOf(c)
	if c.Streamed && time.Since(p.logged[message].at) >= limitLogEach {
		p.logged[message] = limitLine{at: time.Now()}
		p.config.RuleLog.Warn(message, "robot", p.name, "held_by", hold.Holder(), "program", c.From.Name)
	}
}

package pilot

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/motion"
	"callboard/subscribe/protocol"
)

// replyMargin is how long before its deadline a hold stops waiting for evidence, so that its
// sender still learns that the robot is held.
const replyMargin = 100 * time.Millisecond

func (o *order) changesHold() bool {
	name := o.known.name
	return name == protocol.CommandHold || name == protocol.CommandTake || name == protocol.CommandRelease
}

// holdChange is a hold, take or release for one robot.
type holdChange struct {
	*order
	holds.Request
	book  *holds.Book
	clock func() float64 // of the holds' Since

	ended holds.List // by a release
}

// apply passes the change to a machine. before are the holds that a take's sender may know of.
func (c *holdChange) apply(now time.Time, m *motion.Machine, before holds.List) error {
	current := m.HoldState().Holds
	lockouts := current.Select(holds.Hold.IsLockout)
	switch {
	case c.Release != nil:
		release := *c.Release
		release.Token = cmp.Or(release.Token, c.From.Token) // a task that release 0.6 has stored has none
		c.Release = release.Among(c.book.Apply(c.name, current))
		m.SetHolds(c.book.Release(c.name, current, c.Release))
		c.ended = current.Without(m.HoldState().Holds)
	case !current.HasRoomFor(*c.Hold) && !c.book.Stands(*c.Hold):
		m.HoldAgain()
		return fail(protocol.Overloaded, "%s already has %d holds, so this one was not added; the robot stays held", c.name, len(current))
	case c.known.name == protocol.CommandHold:
		m.Hold(*c.Hold)
	case lockouts != nil:
		return fail(protocol.Conflict, "%s: take: the robot is held by %s; release that first", c.name, lockouts.Describe(c.clock()))
	case current.Without(before) != nil:
		return c.heldAgain(current.Without(before))
	default:
		m.Take(now, *c.Hold, c.From)
	}
	return nil
}

// changeHold carries out hold, take or release. ctx ends with the ttl.
func (p *Pilot) changeHold(ctx context.Context, o *order, m protocol.Command) (any, error) {
	c := &holdChange{order: o, Request: expiry.From(ctx).Accepted, book: p.config.Orders, clock: p.now}
	if c.Request == (holds.Request{}) {
		c.Request = c.book.Accept(m, holds.Owner{Name: o.From.Name, Token: o.From.Token}, nil, p.now())
	}
	if c.Hold != nil {
		c.book.Note(*c.Hold)
	}
	if err := p.applyHold(ctx, c); err != nil {
		return nil, err
	}
	p.logHoldChange(c)
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithDeadline(ctx, deadline.Add(-min(replyMargin, o.ttl/10)))
	defer cancel()
	state, unstored := p.awaitHold(ctx, c.Release == nil)
	if c.Release == nil {
		return p.answerHold(c, state, unstored)
	}
	var warnings []string
	if state.Storing || state.StoreErr != nil {
		warnings = append(warnings, "the release is not stored, so a restart or takeover may hold the robot again: "+unstored)
	}
	return c.answerRelease(state.Holds, p.robot.Latching(), warnings)
}

func (p *Pilot) logHoldChange(c *holdChange) {
	state, _ := p.holdState()
	attributes := []any{"robot", p.name, "command", c.known.name, "by", c.From.Name, "held_by", state.Holds.Describe(p.now())}
	if c.Release != nil {
		attributes = append(attributes, "ended", c.ended.Describe(p.now()))
	}
	p.config.RobotLog.Info("robot hold changed", attributes...)
}

// applyHold applies a hold at once. A take or release allows motion, so it needs the fence.
func (p *Pilot) applyHold(ctx context.Context, c *holdChange) (err error) {
	var before motion.HoldState
	if c.known.name != protocol.CommandHold {
		select {
		case <-p.started:
			before, _ = p.holdState()
			err = p.fence(ctx)
		case <-ctx.Done():
			err = motion.ErrExpired
		}
	}
	if err != nil {
		return translate(err, "", c.name, c.known)
	}
	p.update(func(m *motion.Machine) {
		if p.ended {
			err = translate(motion.ErrEnded, "", c.name, c.known)
			return
		}
		err = c.apply(time.Now(), m, before.Holds)
		p.applyOrders(m)
	})
	return err
}

// ApplyOrders follows a change of Config.Orders. It does not block.
func (p *Pilot) ApplyOrders() { p.update(p.applyOrders) }

// applyOrders requires p.mu.
func (p *Pilot) applyOrders(m *motion.Machine) {
	book := p.config.Orders
	m.AwaitsOrders = book.IsUndecided() // first, so that no order is missing once it is decided
	before := m.HoldState().Holds
	after := book.Apply(p.name, before)
	m.SetHolds(after)
	if !slices.Equal(before, after) {
		p.config.RobotLog.Info("a hold on a pattern has changed a robot's holds", "robot", p.name, "held_by", after.Describe(p.now()))
	}
}

// awaitHold returns holdState once the store has answered and a hold's stop is confirmed, or ctx ends.
func (p *Pilot) awaitHold(ctx context.Context, needsStop bool) (motion.HoldState, string) {
	for {
		p.mu.Lock()
		if p.changed == nil {
			p.changed = make(chan struct{})
		}
		changed := p.changed
		p.mu.Unlock()
		state, unstored := p.holdState()
		if !state.Storing && (!needsStop || state.Holds == nil || state.Stopped) || ctx.Err() != nil {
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
	case state.Holds != nil:
		unstored = p.config.Ledger.Caveat(p.name)
	}
	return state, unstored
}

func (p *Pilot) answerHold(o *holdChange, state motion.HoldState, unstored string) (any, error) {
	var warnings []string
	if unstored != "" {
		warnings = append(warnings, "the hold is not stored safely, so a restart or takeover may end it: "+unstored)
	}
	switch {
	case state.Holds == nil:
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
		return nil, o.heldAgain(state.Holds[len(state.Holds)-1:])
	case len(state.Unreached) > 0 && o.known.name == protocol.CommandTake: // the taker must be able to drive
		warnings = append(warnings, p.describeUnreached(state.Unreached))
	case len(state.Unreached) > 0:
		return nil, unconfirmedHold(o.name, p.describeUnreached(state.Unreached), warnings)
	}
	return holdResult(protocol.HoldResult{Warnings: warnings, LockedOut: o.Hold.IsLockout()}), nil
}

// answerRelease reports what the release has ended. It fails if a hold remains, unless a label has excluded that.
func (c *holdChange) answerRelease(remaining holds.List, latching, warnings []string) (any, error) {
	var outcome string
	if c.ended != nil {
		outcome = "; the release has ended only the hold by " + c.ended.Describe(c.clock())
	}
	sparesLockout := slices.ContainsFunc(remaining, c.Release.Spares) && slices.ContainsFunc(c.ended, holds.Hold.IsLockout)
	later := remaining.Select(c.Release.IsFor)
	switch {
	case later != nil && c.Release.IsResent:
		return nil, fail(protocol.Conflict, "%s stays held by %s, because the release was issued before a reconnect and may be older; send a new one", c.name, later.Describe(c.clock()))
	case later != nil:
		return nil, fail(protocol.Conflict, "%s has been held by %s in the meantime%s", c.name, later.Describe(c.clock()), outcome)
	case remaining == nil:
		warnings = append(stillTrue(latching), warnings...)
	case sparesLockout:
		return nil, fail(protocol.Conflict, "%s is still held by %s%s", c.name, remaining.Describe(c.clock()), outcome)
	case c.Release.Label == "", slices.ContainsFunc(remaining.Select(c.Release.Spares), c.Release.SelectsLabel):
		return nil, fail(protocol.Conflict, "%s is still held by %s; name the robot, or repeat the pattern of that hold%s", c.name, remaining.Describe(c.clock()), outcome)
	}
	return holdResult(protocol.HoldResult{Warnings: warnings, Released: c.ended.Entries()}), nil
}

func unconfirmedHold(robot, why string, warnings []string) error {
	return fail(protocol.Unavailable, "%s is held, but its stop is not confirmed: %s", robot, strings.Join(append([]string{why}, warnings...), "; "))
}

func (c *holdChange) heldAgain(by holds.List) error {
	return fail(protocol.Conflict, "%s has been held by %s in the meantime", c.name, by.Describe(c.clock()))
}

func stillTrue(rules []string) (warnings []string) {
	for _, rule := range rules {
		warnings = append(warnings, fmt.Sprintf("the condition of rule %q is still true; it latches again only after it has been false", rule))
	}
	return warnings
}

// holdResult returns nil for a result that says nothing. Programs expect the warnings of any other to be a list.
func holdResult(result protocol.HoldResult) any {
	if result.Warnings == nil && result.Released == nil && !result.LockedOut {
		return nil
	}
	result.Warnings = append([]string{}, result.Warnings...)
	return result
}

// Latch holds the robot on behalf of a rule. It does not block.
func (p *Pilot) Latch(rule string) {
	hold := p.config.Orders.Stamped(holds.Hold{Rule: rule, Since: p.now()})
	p.update(func(m *motion.Machine) { m.Hold(hold) })
}

// Hold describes the robot's holds, or returns nil.
func (p *Pilot) Hold() *protocol.Hold {
	state, unstored := p.holdState()
	hold := describeHold(state)
	if hold != nil {
		hold.Unstored = unstored
	}
	return hold
}

func describeHold(s motion.HoldState) *protocol.Hold {
	if len(s.Holds) == 0 {
		return nil
	}
	latest := s.Holds[len(s.Holds)-1]
	return &protocol.Hold{
		By: latest.By, Rule: latest.Rule, Since: latest.Since, All: new(s.Holds.Entries()),
		Taken: s.Taken, Confirmed: s.Stopped && s.Refusal == nil && len(s.Unreached) == 0,
	}
}

// noteHeldBack logs a refusal that a Player program cannot be told.
func (p *Pilot) noteHeldBack(c *motion.Command, by holds.List) {
	message := "a hold refused a command of " + streamerOf(c)
	if c.Streamed && time.Since(p.logged[message].at) >= limitLogEach {
		p.logged[message] = limitLine{at: time.Now()}
		p.config.RuleLog.Warn(message, "robot", p.name, "held_by", by.Describe(p.now()), "program", c.From.Name)
	}
}

package robots

import (
	"encoding/json"
	"slices"

	"callboard/bridge/config"
	"callboard/bridge/robots/presses"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/proximity"
)

// robotPresses is what a robot needs so that no latch misses a press. It needs the testing lock.
type robotPresses struct {
	Own   presses.Log    `json:"own,omitempty"`
	Taken presses.Reader `json:"taken,omitempty"`

	book       *rulebook // that Taken follows
	valuesTime int64     // µs on the robot's clock, of the latest values that it has reported
}

// fleetLatch is a latching rule that compares robots.
type fleetLatch struct {
	rule  *config.Rule
	probe *subscribe.Probe
}

// purpose is what a limit or latch of any broker needs an argument for.
type purpose struct{ latches, isCondition bool }

func (p purpose) hasSpells() bool { return p.latches && p.isCondition }

func purposeOf(a condition.Argument) (p purpose, restricts bool) {
	restricts, p.latches = subscribe.PurposeOf(a)
	p.isCondition = a.Type == condition.BoolArgument
	return p, restricts
}

// keepAsked remembers the conditions that other brokers' latches ask for, because a broker that is
// down asks for nothing. It requires c.changing.
func (c *comparing) keepAsked() {
	for _, a := range c.asked {
		if p, _ := purposeOf(a); p.hasSpells() && !slices.Contains(c.kept, a) {
			c.kept = append(c.kept, a)
		}
	}
	c.kept = c.kept[max(0, len(c.kept)-subscribe.MaxArguments):]
}

func (c *comparing) setPurposes(arguments []condition.Argument) {
	purposes := map[uint64]purpose{}
	for _, a := range arguments {
		if p, restricts := purposeOf(a); restricts {
			purposes[a.ID()] = p
		}
	}
	c.purposes.Store(&purposes)
}

func (c *comparing) findPurpose(argument uint64) (p purpose) {
	if purposes := c.purposes.Load(); purposes != nil {
		p = (*purposes)[argument]
	}
	return p
}

// addSpells completes values that are about to be reported.
func (r *robot) addSpells(values *proximity.Values) {
	p := &r.presses
	if !values.Away {
		p.valuesTime = values.Time
	}
	if len(r.publishedInputs) > 0 && !values.Away && !r.behind() {
		r.logSpells(values)
	}
	values.Spells = p.Own
}

func (r *robot) logSpells(values *proximity.Values) {
	owner := r.session.owner
	for _, v := range values.List {
		if !v.Event || v.Until < values.Time || !owner.comparing.findPurpose(v.Argument).hasSpells() {
			continue
		}
		if next, hasChanged := r.presses.Own.With(v.Argument, v.Number != 0, owner.config.Clock.Micro()); hasChanged {
			r.presses.Own = next
			r.noteRecordChange()
		}
	}
}

// takeSpells latches for the presses that the robot has missed. It precedes the test of a frame.
func (r *robot) takeSpells(f *proximity.Frame, sources []int) {
	if book := r.session.owner.rulebook.Load(); book != r.presses.book {
		r.followLatches(book)
	}
	for _, member := range sources {
		missed, hasChanged := r.presses.Taken.Take(f, member)
		for _, spell := range missed {
			r.latchFor(spell)
		}
		if hasChanged {
			r.noteRecordChange()
		}
	}
}

func (r *robot) followLatches(book *rulebook) {
	var arguments []uint64
	for _, latch := range book.fleetLatches {
		for _, a := range latch.probe.Arguments() {
			if a.Type == condition.BoolArgument && subscribe.MatchesAny(latch.rule.Robots, r.name) {
				arguments = append(arguments, a.ID())
			}
		}
	}
	r.presses.book = book
	r.presses.Taken = r.presses.Taken.Following(arguments, r.session.owner.config.Clock.Micro())
}

func (r *robot) latchFor(spell presses.Missed) {
	absentee := &condition.Absentee{Robot: r.name, World: r.session.server.World}
	for _, latch := range r.presses.book.fleetLatches {
		holds := func(f *proximity.Frame) bool {
			isTrue, isKnown := latch.probe.DecideAbsent(absentee, f)
			return isTrue && isKnown
		}
		if subscribe.MatchesAny(latch.rule.Robots, r.name) && spell.Latches(latch.rule.For, holds) {
			r.guard.latch(latch.rule.Name)
		}
	}
}

func saveSpells(r *robot) any {
	if len(r.presses.Own)+len(r.presses.Taken) == 0 {
		return nil
	}
	return r.presses
}

func restoreSpells(r *robot, encoded []byte) error {
	stored := robotPresses{valuesTime: r.presses.valuesTime}
	if err := json.Unmarshal(encoded, &stored); err != nil {
		return err
	}
	r.presses = stored
	r.followLatches(r.session.owner.rulebook.Load())
	return nil
}

// Spells returns what to store of a published robot's presses. The caller must not change it.
func (p Publishers) Spells(name string) (all []proximity.Spell) {
	p.with(name, func(one *robot) { all = one.presses.Own })
	return all
}

// RestoreSpells takes the Spells of an earlier incarnation.
func (p Publishers) RestoreSpells(name string, all []proximity.Spell) {
	p.with(name, func(one *robot) { one.presses.Own = all })
}

// MergeSpells adds the ended spells of a robot's previous host.
func (p Publishers) MergeSpells(name string, earlier []proximity.Spell) {
	p.with(name, func(one *robot) {
		one.presses.Own = one.presses.Own.Merged(earlier)
		one.noteRecordChange()
		if last := &one.session.lastReport; last.Values != nil { // a quiet button only repeats it
			values := *last.Values
			values.Spells = one.presses.Own
			last.Values = &values
		}
	})
}

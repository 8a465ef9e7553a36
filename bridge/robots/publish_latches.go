package robots

import (
	"cmp"

	"callboard/bridge/robots/core"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/proximity"
)

// awayRules tests a robot's rules on its published readings while its Player server is away. Only
// latches take effect: every limit is blind meanwhile. It needs the testing lock.
type awayRules struct {
	core *core.Robot
	book *rulebook

	arguments *subscribe.Session // evaluates those of fleet functions
	values    *proximity.Values  // its latest report
}

func newAwayRules(r *robot, book *rulebook) *awayRules {
	s := r.session
	latch := func(ready *core.Ready) {
		for _, event := range ready.Events {
			if event.Kind == core.Latched {
				r.guard.latch(book.rules[event.Rule].Name)
			}
		}
	}
	core := core.NewLive(core.Config{Name: r.name, Clock: s.now, Output: latch})
	core.Follow(subscribe.SessionConfig{
		Robot: r.name, World: s.server.World, Bare: true, Clock: s.now, Arrival: s.arrival,
		Report: func(proximity.Report) {}, OnlyTicks: true,
	}, s.owner.config.RuleMatcher.NewSession)
	core.SetRules(book.compiled, func() {})
	core.Up(nil, input.AnyServer)
	away := &awayRules{core: core, book: book}
	away.arguments = s.owner.config.Matcher.NewSession(subscribe.SessionConfig{
		Robot: r.name, World: s.server.World, Bare: true, Clock: s.now, Arrival: s.arrival, Live: true,
		Emit: func(*subscribe.Matched) {}, Failed: s.owner.config.Sink.Failed,
		Report: func(report proximity.Report) { away.values = cmp.Or(report.Values, away.values) },
	})
	away.arguments.Up(nil)
	return away
}

// shareWhileAway shows a reading to the fleet functions of latches for one tick. The robot stays away.
func (r *robot) shareWhileAway(reading player.Reading) {
	away := r.awayRules
	away.arguments.Changed(reading.Device)
	away.values = nil
	away.arguments.Arrive(reading)
	if away.values == nil {
		return
	}
	at := r.presses.valuesTime + 1
	shown := &proximity.Values{Time: at}
	for _, v := range away.values.List {
		p := r.session.owner.comparing.findPurpose(v.Argument)
		if p.latches && v.Event && v.Until >= away.values.Time {
			shown.List = append(shown.List, proximity.Value{
				Argument: v.Argument, Number: v.Number, Text: v.Text, Since: at, Until: at, Event: true, Late: true,
				Cause: string(condition.Silent), Of: reading.Device.Addr.String(),
			})
		}
	}
	if shown.List == nil {
		return
	}
	for _, values := range []*proximity.Values{shown, {Time: at, Away: true}} {
		r.addSpells(values)
		r.session.report(proximity.Report{Robot: r.name, Kind: proximity.Valued, Time: at, Values: values})
	}
}

// testWhileAway tests a published reading of a robot whose Player server is away.
func (r *robot) testWhileAway(in *publishedInput, reading player.Reading) {
	book := r.session.owner.rulebook.Load()
	if r.awayRules == nil || r.awayRules.book != book {
		r.endAwayRules()
		r.awayRules = newAwayRules(r, book)
	}
	core := r.awayRules.core
	core.Known(reading.Device)
	core.Arrive(reading)
	r.shareWhileAway(reading)
	wasStream := in.use.IsRead && !in.use.IsEvent // this view has seen too little to tell
	r.reviewMembership(in, r.awayRules.arguments)
	in.use.IsEvent = in.use.IsEvent && !wasStream
}

// endAwayRules also latches the rules that still wait for their `for`.
func (r *robot) endAwayRules() {
	if r.awayRules == nil {
		return
	}
	r.awayRules.core.Down()
	if session := r.awayRules.core.OwnView(); session != nil {
		session.Close()
	}
	r.awayRules.arguments.Close()
	r.awayRules = nil
}

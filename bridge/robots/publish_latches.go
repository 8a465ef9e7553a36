package robots

import (
	"callboard/player"
	"callboard/player/input"
	"callboard/subscribe"
	"callboard/subscribe/proximity"
	"callboard/subscribe/query"
)

// awayRules tests a robot's rules on its published readings while its Player server is away. Only
// latches take effect: every limit is blind meanwhile. It needs the testing lock.
type awayRules struct {
	core *query.Core
	book *rulebook
}

func newAwayRules(r *robot, book *rulebook) *awayRules {
	s := r.session
	latch := func(ready *query.Ready) {
		for _, event := range ready.Events {
			if event.Kind == query.Latched {
				r.pilot.Latch(book.rules[event.Rule].Name)
				r.guard.handle(&book.rules[event.Rule], event)
			}
		}
	}
	core := query.NewCore(query.CoreConfig{Name: r.name, Clock: s.now, Output: latch})
	core.Follow(subscribe.SessionConfig{
		Robot: r.name, World: s.server.World, Bare: true, Clock: s.now, Arrival: s.arrival,
		Report: func(proximity.Report) {}, OnlyTicks: true,
	}, s.owner.config.RuleMatcher.NewSession)
	core.SetRules(book.compiled, func() {})
	core.Up(nil, input.AnyServer)
	return &awayRules{core: core, book: book}
}

// mayLatchOthers reports whether a fleet function of a latch may read the robot. The limits and
// latches of other brokers cannot be told apart.
func (r *robot) mayLatchOthers() bool {
	book := r.session.owner.rulebook.Load()
	for i, rule := range book.rules {
		if rule.Latch && len(book.compiled.Subscriptions()[i].Arguments()) > 0 {
			return true
		}
	}
	return r.hasServedLimit.Load()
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
	if seenBy := core.OwnView(); seenBy != nil {
		wasStream := in.use.IsRead && !in.use.IsEvent // this view has seen too little to tell
		r.reviewMembership(in, seenBy)
		in.use.IsEvent = in.use.IsEvent && !wasStream
	}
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
	r.awayRules = nil
}

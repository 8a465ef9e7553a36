package subscriptions

import (
	"iter"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/internal/smallmap"
	"callboard/subscribe"
)

// Change is a change of one key's set that the overlay asks for.
type Change struct {
	*api.Install
	Programs []*subscribe.Subscription // of Put; nil for one that is not compiled
	Ends     bool                      // the key has ended
}

// NewChange returns a change of which nothing is compiled.
func NewChange(in *api.Install) Change {
	return Change{Install: in, Programs: make([]*subscribe.Subscription, len(in.Put))}
}

// End returns the change that ends a key.
func End(h api.Handle) Change { return Change{Install: &api.Install{Handle: h}, Ends: true} }

// Compile compiles Put[i]. If that no longer compiles, it matches nothing, and Compile returns the
// input that reports it to the client.
func (c *Change) Compile(m *subscribe.Matcher, i int) *api.RunFailed {
	sub := c.Put[i]
	program, problem := m.CompileFor(sub.Subscription, sub.Allowed)
	if problem != nil {
		return &api.RunFailed{Handle: c.Handle, ID: sub.ID, Code: problem.Code, Message: problem.Message, Position: problem.Position}
	}
	c.Programs[i] = program
	return nil
}

// Sets is what a matcher holds for each key of the overlay.
type Sets map[api.Handle]*Set

// Set is the compiled subscriptions of one key.
type Set struct {
	members   smallmap.Map[string, *subscribe.Subscription]
	comparing smallmap.Map[string, *subscribe.Subscription] // the members that use proximity
}

// Edits collects changes of sets for one call of Matcher.PrepareEdits.
type Edits = map[subscribe.Key]subscribe.Edit

// Apply changes a key's set, adds the same change to edits, and reports whether there was any.
func (sets Sets) Apply(c *Change, edits Edits) bool {
	key := subscribe.Key(c.Handle)
	set := sets[c.Handle]
	edit := edits[key]
	switch {
	case c.Ends:
		delete(sets, c.Handle)
		edits[key] = subscribe.Edit{Whole: true}
		return true
	case set == nil || c.Whole:
		set = &Set{}
		sets[c.Handle] = set
		edit = subscribe.Edit{Whole: true}
	case len(c.Drop)+len(c.Put) == 0:
		return false
	}
	if edit.Subscriptions == nil {
		edit.Subscriptions = map[string]*subscribe.Subscription{}
	}
	for _, id := range c.Drop {
		smallmap.Delete(&set.members, id)
		smallmap.Delete(&set.comparing, id)
		edit.Subscriptions[id] = nil
	}
	for i, sub := range c.Put {
		if program := c.Programs[i]; program != nil {
			edit.Subscriptions[sub.ID] = set.put(sub.ID, program)
		}
	}
	edits[key] = edit
	return true
}

// Installed returns the overlay's input for a change that the matcher has. count returns the
// number of robots that a subscription covers.
func (sets Sets) Installed(c *Change, count func(*subscribe.Subscription) int) *api.Installed {
	counts := make(map[string]int, len(c.Count))
	for _, id := range c.Count {
		if program := sets.Find(c.Handle, id); program != nil {
			counts[id] = count(program)
		}
	}
	return &api.Installed{Handle: c.Handle, Set: c.Set, Robots: counts}
}

// OnlyAdds reports whether a change would leave every member of an existing set as it is.
func (sets Sets) OnlyAdds(c *Change) bool {
	if sets[c.Handle] == nil || c.Ends || c.Whole || len(c.Drop) > 0 {
		return false
	}
	return !slices.ContainsFunc(c.Put, func(sub *api.Subscription) bool { return sets.Find(c.Handle, sub.ID) != nil })
}

// Find returns a member of a key's set, or nil.
func (sets Sets) Find(h api.Handle, id string) *subscribe.Subscription {
	if set := sets[h]; set != nil {
		return smallmap.Get(&set.members, id)
	}
	return nil
}

// All returns the members by id.
func (s *Set) All() iter.Seq2[string, *subscribe.Subscription] { return smallmap.All(&s.members) }

// Comparing returns the members that compare robots.
func (s *Set) Comparing() iter.Seq2[string, *subscribe.Subscription] {
	return smallmap.All(&s.comparing)
}

// put adds or updates a member, and returns it. An update keeps the history of its expressions.
func (s *Set) put(id string, program *subscribe.Subscription) *subscribe.Subscription {
	if old := smallmap.Get(&s.members, id); old != nil {
		program = program.Updating(old)
	}
	smallmap.Put(&s.members, id, program)
	smallmap.Delete(&s.comparing, id)
	if program.UsesProximity() {
		smallmap.Put(&s.comparing, id, program)
	}
	return program
}

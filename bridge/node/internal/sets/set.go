package sets

import (
	"callboard/bridge/overlay/api"
	"callboard/internal/smallmap"
	"callboard/subscribe"
)

// set is what the matcher holds for one key.
type set struct {
	members   smallmap.Map[string, *subscribe.Subscription]
	comparing smallmap.Map[string, *subscribe.Subscription] // the members that use proximity
}

// matcherEdits collects changes of sets for one change of the matcher.
type matcherEdits map[subscribe.Key]subscribe.Edit

// apply changes a key's set, and reports whether there was anything to do. What did
// not compile is left out.
func (edits matcherEdits) apply(sets map[api.Handle]*set, in *install) bool {
	key := subscribe.Key(in.Handle)
	s, edit := sets[in.Handle], edits[key]
	switch {
	case in.ends:
		delete(sets, in.Handle)
		edits[key] = subscribe.Edit{Whole: true}
		return true
	case s == nil || in.Whole:
		s, edit = &set{}, subscribe.Edit{Whole: true}
		sets[in.Handle] = s
	case len(in.Drop)+len(in.Put) == 0:
		return false
	}
	if edit.Subscriptions == nil {
		edit.Subscriptions = map[string]*subscribe.Subscription{}
	}
	for _, id := range in.Drop {
		smallmap.Delete(&s.members, id)
		smallmap.Delete(&s.comparing, id)
		edit.Subscriptions[id] = nil
	}
	for i, sub := range in.Put {
		if c := in.programs[i]; c != nil {
			edit.Subscriptions[sub.ID] = s.put(sub.ID, c)
		}
	}
	edits[key] = edit
	return true
}

// put adds or updates a member, and returns it.
func (s *set) put(id string, c *subscribe.Subscription) *subscribe.Subscription {
	if old := smallmap.Get(&s.members, id); old != nil {
		c = c.Updating(old)
	}
	smallmap.Put(&s.members, id, c)
	if smallmap.Delete(&s.comparing, id); c.UsesProximity() {
		smallmap.Put(&s.comparing, id, c)
	}
	return c
}

package sets

import (
	"maps"
	"slices"

	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/shadow"
	"callboard/bridge/subscriptions"
	"callboard/subscribe"
)

// What a pair's active tells its standby, beside what it stores, and what the standby
// makes of it.

// TellAll has the standby, which asks for it, be told all that the matcher holds, and
// from now on what is tested.
func (ss *Sets) TellAll() {
	if ss.Recorder != nil {
		ss.Recorder.Want(true)
		queue.Must(ss.installs, &install{tells: true})
	}
}

// tellSets says that a change becomes visible, in the broker's goroutine.
func (ss *Sets) tellSets(change *subscribe.Change, all []*install) {
	if ss.Recorder == nil || !ss.Recorder.Wanted() {
		return
	}
	x := &shadow.Sets{Version: change.Version()}
	for _, in := range all {
		if in.Ends || in.Whole || len(in.Drop)+len(in.Put) > 0 {
			x.Changes = append(x.Changes, shadow.SetChange{Handle: in.Handle, Ends: in.Ends, Whole: in.Whole, Drop: in.Drop, Put: bare(in.Put)})
		}
	}
	if len(x.Changes) > 0 {
		ss.AddBeside(x)
	}
}

// bare are subscriptions without what the matcher does not need.
func bare(all []*api.Subscription) []*api.Subscription {
	out := make([]*api.Subscription, len(all))
	for i, s := range all {
		out[i] = &api.Subscription{Subscription: s.Subscription, Allowed: s.Allowed}
	}
	return out
}

// maxTold is how many subscriptions go into one batch.
const maxTold = 1000

// tell tells the standby all sets, in several batches.
func (i *installer) tell() {
	ss := i.shared
	version := ss.Matcher.Version()
	var changes []shadow.SetChange
	count := 0
	send := func(more bool) {
		x := &shadow.Sets{Version: version, Whole: true, More: more, Changes: changes}
		changes, count = nil, 0
		ss.SendBeside(x)
	}
	for h, s := range i.sets { // each by itself: order decides nothing
		c := shadow.SetChange{Handle: h, Whole: true}
		for _, sub := range s.All() {
			c.Put = append(c.Put, &api.Subscription{Subscription: sub.Spec, Allowed: sub.Allowed})
		}
		changes = append(changes, c)
		if count += 1 + len(c.Put); count >= maxTold {
			send(true)
		}
	}
	i.tellArguments() // before the sets are complete, and the standby asks for the robots' states
	send(false)
	for _, robot := range i.robots.Published() { // the standby cannot know of them
		i.robots.Tell(robot)
	}
}

// followed are the sets of the active's matcher, at the standby. It belongs to the
// goroutine that the active's items are followed in, until Run.
type followed struct {
	keys     subscriptions.Sets
	hashes   map[api.Handle]map[string]api.Hash
	versions []followedVersion
	whole    []shadow.SetChange // of what is coming
	complete bool
}

type followedVersion struct {
	version uint64
	change  *subscribe.Change
}

// maxFollowed is how many versions a robot's readings may be behind.
const maxFollowed = 64

// FollowSets has a broker that is not run take what the active's matcher holds.
func (ss *Sets) FollowSets(x *shadow.Sets) {
	f := &ss.followed
	if x.Whole && f.complete {
		return // asked for twice
	}
	changes := x.Changes
	if x.Whole {
		if f.whole = append(f.whole, x.Changes...); x.More {
			return
		}
		changes, f.whole = f.whole, nil
		for h := range f.keys {
			changes = append([]shadow.SetChange{{Handle: h, Ends: true}}, changes...)
		}
		f.complete = true
	} else if !f.complete {
		return
	}
	change := ss.Matcher.PrepareEdits(f.change(ss.Matcher, changes))
	change.Publish()
	if len(f.versions) == maxFollowed {
		f.versions = f.versions[1:]
	}
	f.versions = append(f.versions, followedVersion{x.Version, change})
}

// change carries changes out in the sets.
func (f *followed) change(m *subscribe.Matcher, changes []shadow.SetChange) subscriptions.Edits {
	edits := subscriptions.Edits{}
	for _, c := range changes {
		if f.keys[c.Handle] == nil || c.Whole {
			f.hashes[c.Handle] = map[string]api.Hash{}
		}
		change := subscriptions.NewChange(&api.Install{Handle: c.Handle, Whole: c.Whole, Drop: c.Drop, Put: c.Put})
		change.Ends = c.Ends
		for i, sub := range c.Put {
			if change.Compile(m, i) == nil { // the active has reported a failure
				f.hashes[c.Handle][sub.ID] = sub.Hash()
			}
		}
		if f.keys.Apply(&change, edits); c.Ends {
			delete(f.hashes, c.Handle)
		}
	}
	return edits
}

// HasSets reports whether the active's sets are all here.
func (ss *Sets) HasSets() bool { return ss.followed.complete }

// ForgetSets says that the active begins to tell anew.
func (ss *Sets) ForgetSets() {
	ss.followed.complete = false
	ss.followed.whole = nil
	ss.followed.versions = nil
}

// By returns the change in which what the active tested by a version became visible;
// nil: it is not known.
func (ss *Sets) By(version uint64) *subscribe.Change {
	all := ss.followed.versions
	for i := len(all) - 1; i >= 0; i-- {
		if all[i].version <= version {
			return all[i].change
		}
	}
	return nil
}

// program returns the compiled form of a subscription that the active had installed
// for a key, as it is: so its policies go on (R4).
func (f *followed) program(h api.Handle, sub *api.Subscription) *subscribe.Subscription {
	if f.keys[h] == nil || f.hashes[h][sub.ID] != bare([]*api.Subscription{sub})[0].Hash() {
		return nil
	}
	return f.keys.Find(h, sub.ID)
}

// tellArguments sends the standby the arguments that other brokers ask for. It evaluates them
// too, so that they have their history after a takeover.
func (i *installer) tellArguments() {
	ss := i.shared
	if ss.Recorder == nil || !ss.Recorder.Wanted() {
		return
	}
	asked := &shadow.Arguments{List: slices.Concat(slices.Collect(maps.Values(i.demand.asked))...)}
	ss.SendBeside(asked)
}

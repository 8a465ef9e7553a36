package sets

import (
	"context"
	"slices"

	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/subscriptions"
	"callboard/subscribe"
)

// install is a change of a key's set that is to be carried out. Its subscriptions
// are not compiled yet if they come from another broker or an earlier incarnation.
type install struct {
	subscriptions.Change
	tells    bool // instead: all sets are told to the standby
	restored bool // an earlier life has left it

	marker chan struct{} // instead: closed once the changes before it are visible

	arguments map[api.Handle]int // with marker: gets the result of CountArguments; nil: not wanted
	then      func()             // with marker: runs before it is closed; may be nil
}

// missing counts the subscriptions that have no compiled form yet.
func (in *install) missing() (n int) {
	for _, p := range in.Programs {
		if p == nil {
			n++
		}
	}
	return n
}

// initialPrograms returns the subscriptions that begin with the latest readings.
func initialPrograms(changes []*install) (initial []*subscribe.Subscription) {
	for _, in := range changes {
		for _, program := range in.Programs {
			if program != nil && program.Initial() {
				initial = append(initial, program)
			}
		}
	}
	return initial
}

// Install has a change carried out beside the broker's goroutine, once its
// conditions are compiled. compiled has those that already are. A restored change is of an earlier incarnation.
func (ss *Sets) Install(o *api.Install, compiled map[*api.Subscription]*subscribe.Subscription, restored bool) {
	if _, known := ss.tested[o.Handle]; !known {
		ss.tested[o.Handle] = tested{}
	}
	in := &install{Change: subscriptions.NewChange(o), restored: restored}
	for i, sub := range o.Put {
		in.Programs[i] = compiled[sub]
		if in.Programs[i] == nil && in.restored {
			in.Programs[i] = ss.followed.program(o.Handle, sub)
		}
	}
	if in.restored {
		ss.restoring++
	}
	if ss.waiting[o.Handle] != nil || in.missing() > 0 {
		ss.compileLater(in)
	} else {
		queue.Must(ss.installs, in)
	}
}

// Uninstall ends a key. A reading that names it from now on is of nobody.
func (ss *Sets) Uninstall(h api.Handle) {
	ss.endWaiting(h)
	delete(ss.tested, h)
	queue.Must(ss.installs, &install{Change: subscriptions.End(h)})
}

// maxTogether is how many changes are carried out as one: so many keys the
// broker's goroutine goes through when they become visible.
const maxTogether = 1024

// installer carries changes of keys' sets into the matcher, in order. All work
// that grows with the sets is done in its goroutine, beside the broker's.
type installer struct {
	shared *Sets
	robots *robots.Robots
	sets   subscriptions.Sets
	demand demand
}

// run carries out what is to be installed, until ctx ends.
func (i *installer) run(ctx context.Context) {
	var spent []*install
	for {
		select {
		case <-i.shared.installs.Ready:
		case <-ctx.Done():
			return
		}
		spent = queue.Take(i.shared.installs, spent)
		for left := spent; len(left) > 0; {
			some := left[:min(len(left), maxTogether)]
			if at := slices.IndexFunc(some, func(in *install) bool { return in.tells || in.marker != nil }); at == 0 {
				if some[0].tells {
					i.tell()
				} else {
					i.reachMarker(some[0])
				}
				left = left[1:]
				continue
			} else if at > 0 {
				some = some[:at]
			}
			some = some[:primedTogether(some, i.robots.Len())]
			if !i.install(ctx, some) {
				return
			}
			left = left[len(some):]
		}
		clear(spent)
	}
}

func (i *installer) reachMarker(in *install) {
	if in.arguments != nil {
		i.demand.countArguments(in.arguments)
	}
	if in.then != nil {
		in.then()
	}
	close(in.marker)
}

// install carries changes out, those of one key as one: what came in between
// has tested no reading. The matcher's next version is made here; the broker's
// goroutine only makes it visible, at a point between two steps, so that it knows
// by which set a reading of that version was tested. Installed goes to the queue's
// end: behind all readings that were tested before. It returns false if ctx has ended.
func (i *installer) install(ctx context.Context, some []*install) bool {
	mayBeCheaper := map[subscribe.Key]bool{}
	for _, in := range some {
		if in.Ends {
			i.robots.ForgetOwner(subscribe.Key(in.Handle))
		} else {
			i.robots.SetOwner(subscribe.Key(in.Handle), in.Owner)
		}
		if !i.sets.OnlyAdds(&in.Change) {
			mayBeCheaper[subscribe.Key(in.Handle)] = true
		}
	}
	newest, edits := i.change(some)
	change := i.shared.Matcher.PrepareEdits(edits)
	for key := range edits {
		i.robots.Installing(key, mayBeCheaper[key])
	}
	if !i.publish(ctx, change, newest, some) {
		return false
	}
	if len(newest) > 0 {
		i.robots.Barrier()
	}
	i.updateDemand(newest)
	i.robots.PrimeFor(initialPrograms(some))
	for _, in := range some {
		if !in.Ends {
			i.shared.Network.Enqueue(i.sets.Installed(&in.Change, i.robots.Count))
		}
	}
	if slices.ContainsFunc(some, func(in *install) bool { return len(in.Put) > 0 }) {
		i.robots.ReviewConsumers()
	}
	return true
}

// change changes the sets and returns the last change of each, in the order of
// their first.
func (i *installer) change(some []*install) (newest []*install, edits subscriptions.Edits) {
	place := map[api.Handle]int{} // in newest
	edits = subscriptions.Edits{}
	for _, in := range some {
		if !i.sets.Apply(&in.Change, edits) {
			continue
		}
		at, known := place[in.Handle]
		if !known {
			at = len(newest)
			place[in.Handle] = at
			newest = append(newest, nil)
		}
		newest[at] = in
	}
	return newest, edits
}

// publish has the broker's goroutine make a change visible and waits for it. It
// returns false if ctx has ended.
func (i *installer) publish(ctx context.Context, change *subscribe.Change, newest, all []*install) bool {
	done := make(chan struct{})
	i.shared.Later(func() {
		i.shared.tellSets(change, all)
		i.shared.publish(change, newest)
		for _, in := range all {
			i.shared.settle(in)
		}
		close(done)
	})
	select {
	case <-done:
		return true
	case <-ctx.Done():
		return false
	}
}

// publish makes a change of the matcher visible, in the broker's goroutine.
func (ss *Sets) publish(change *subscribe.Change, newest []*install) {
	version := change.Publish()
	for _, in := range newest {
		if t, known := ss.tested[in.Handle]; known && !in.Ends {
			t.add(version, in.Set)
			ss.tested[in.Handle] = t
		}
	}
}

// settle counts a change that has become visible, or has ended before.
func (ss *Sets) settle(in *install) {
	if in.restored {
		ss.restoring--
	}
}

// tested returns by which set of a key a reading was tested: by which Install.Set
// from a version of the matcher on.
type tested struct {
	newest versionOf // the last of from, which nearly every reading needs
	from   []versionOf
}

type versionOf struct{ version, set uint64 }

// maxVersions is how many are kept. Readings that wait are of the last few.
const maxVersions = 64

func (t *tested) add(version, set uint64) {
	if len(t.from) == maxVersions {
		t.from = append(t.from[:0], t.from[maxVersions/2:]...)
	}
	t.newest = versionOf{version, set}
	t.from = append(t.from, t.newest)
}

// by returns the set of a version.
func (t *tested) by(version uint64) uint64 {
	if t.newest.version <= version {
		return t.newest.set
	}
	for i := len(t.from) - 1; i >= 0; i-- {
		if t.from[i].version <= version {
			return t.from[i].set
		}
	}
	return t.from[0].set
}

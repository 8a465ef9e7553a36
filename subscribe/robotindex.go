package subscribe

import (
	"slices"

	"callboard/subscribe/internal/immutable"
)

// robotIndex is the part of a snapshot that concerns one robot.
type robotIndex struct {
	robot    string
	snapshot *snapshot // that the last reading met
	scopes   []uint64  // of it, that the robot is in
	upTo     uint64    // scopes up to this number have been looked at
	byKind   [allKinds][]*kindIndex
}

// follow finds the robot's scopes in another snapshot. Call enterIndexes next.
func (x *robotIndex) follow(snap *snapshot) {
	if snap.version < x.snapshot.version { // of a shadow
		x.scopes = x.scopes[:0]
		x.upTo = 0
	}
	x.snapshot = snap
	x.scopes = slices.DeleteFunc(x.scopes, func(n uint64) bool {
		_, ok := immutable.Get(snap.scopes, n)
		return !ok
	})
	immutable.Each(snap.scopes, x.upTo+1, func(n uint64, in scoped) {
		x.upTo = n
		if in.scope.has(x.robot) {
			x.scopes = append(x.scopes, n)
		}
	})
}

// enterIndexes has readings test what the snapshot has for the robot.
func (x *robotIndex) enterIndexes(skipped *skipping) {
	for k := range x.byKind {
		clear(x.byKind[k])
		x.byKind[k] = x.byKind[k][:0]
	}
	x.eachBucket(func(b bucket) {
		b.each(func(k int, r *kindIndex) {
			if len(skipped.keys) > 0 {
				r = skipped.reduce(r)
			}
			x.byKind[k] = append(x.byKind[k], r)
		})
	})
}

// eachBucket calls do for each bucket of the snapshot that concerns the robot.
func (x *robotIndex) eachBucket(do func(bucket)) {
	own, _ := x.snapshot.robot(x.robot)
	do(own)
	for _, n := range x.scopes {
		in, _ := immutable.Get(x.snapshot.scopes, n)
		do(in.bucket)
	}
}

// over reports that an entry is not in the snapshot any more.
func (x *robotIndex) over(e *entry) bool { return e.hasEndedBy(x.snapshot.version) }

func (e *entry) hasEndedBy(version uint64) bool {
	v := e.ended.Load()
	return v != 0 && v <= version
}

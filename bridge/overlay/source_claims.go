package overlay

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
)

// A broker stores which robots it reads, and since when. The older claim to a name counts
// (D4). And a robot that it does not read any more when it begins again is away: nobody
// else may remember it. For that, one that was withdrawn is remembered for the session
// time, too.

// claim notes that this broker reads a robot, from now on if it did not.
func (b *source) claim(name string) {
	if b.claimed[name] <= 0 {
		b.setClaim(name, max(b.now, 1))
	}
}

// disclaim notes that it does not any more.
func (b *source) disclaim(name string) { b.setClaim(name, -max(b.now, 1)) }

func (b *source) setClaim(name string, since api.Instant) {
	b.claimed[name] = since
	b.record(&api.ClaimRecord{Robot: name, Since: since})
}

func (b *source) restoreClaim(r *api.ClaimRecord) {
	if b.claimed[r.Robot] = r.Since; r.Since == 0 {
		delete(b.claimed, r.Robot)
	}
}

// startClaims has the robots be away that this broker has read, until it reads them
// again. Those that go on in the place of another side's were never away.
func (b *source) startClaims(stopped api.Instant) {
	b.began = b.now
	for _, name := range base.SortedKeys(b.claimed) {
		if b.goOn[name] != nil {
			continue
		}
		a := &api.Availability{Robot: name, Since: b.now, Changed: b.own.version, Gone: b.own.version, Left: b.cfg.Fleet, Removed: !b.cfg.Fleet}
		if claim := b.claimed[name]; claim < 0 {
			a.Since = min(-claim, b.now)
			if a.Removed { // its removal is no news; versions are times
				a.Gone = uint64(max(a.Since, 1))
			}
		} else if stopped != 0 {
			a.Since = min(max(stopped, claim), b.now)
		}
		b.own.put(a)
	}
}

// forgetClaims forgets the robots that this broker has not read for the session time.
// It also stores that a robot which has not returned since the start was removed then.
func (b *source) forgetClaims() {
	if len(b.claimed) == len(b.robots.named) {
		return
	}
	before := b.now - api.Instant(b.cfg.Inbox.Keep)
	for _, name := range base.SortedKeys(b.claimed) {
		until := b.began
		if since := b.claimed[name]; since < 0 {
			until = -since
		}
		if b.robots.named[name] == nil && until <= before {
			delete(b.claimed, name)
			b.record(&api.ClaimRecord{Robot: name})
		} else if b.robots.named[name] == nil && b.claimed[name] > 0 && !b.cfg.Fleet {
			b.setClaim(name, -max(b.began, 1))
		}
	}
}

// CameWithin reports whether a robot of a fleet has come to this broker less than d ago.
// The keys of commands that are older stay with the broker before.
func (b *source) CameWithin(name string, d api.Duration) bool {
	r := b.robots.named[name]
	return r != nil && r.turn != 0 && api.Duration(b.now-r.claimed) < d
}

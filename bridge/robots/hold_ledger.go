package robots

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"callboard/subscribe/protocol"
)

// holdLedger tracks which robot each stored hold belongs to. The ledger's lock guards it.
type holdLedger struct {
	servers map[string]*serverHolds // by address
	left    []StoredHold            // of removed robots; they may not be stored
	warned  map[StoredHold]bool
}

// serverHolds is the part of the ledger for one Player server.
type serverHolds struct {
	changes uint64 // counts calls of storeHold
	written uint64 // of those, how many a successful write has covered

	writing chan struct{} // holds one during a write
	entries map[*robot]*holdEntry
	// records may be in the store, and certainly are if true. The next write removes those
	// that no entry has. Until then, nobody inherits them.
	records map[StoredHold]bool
}

// holdEntry is what the store should have of one robot.
type holdEntry struct {
	server  *serverHolds
	record  StoredHold
	held    bool
	piloted bool // the pilot has inherited the hold, and owns it now
}

func (e *holdEntry) set(hold *protocol.Hold) {
	e.held = hold != nil
	if e.held {
		e.record.By = storableName(hold.By)
		e.record.Rule = storableName(hold.Rule)
		e.record.Since = hold.Since
	}
}

// follow takes the last state of a pilot that has ended.
func (e *holdEntry) follow(p *pilot) {
	if hold := p.currentHold(); hold != nil || e.piloted {
		e.set(hold)
	}
}

// storableName bounds a name, because a record is a key of the store.
func storableName(name string) string {
	return fmt.Sprintf("%.512s", strings.ToValidUTF8(name, "?"))
}

// beginWrite returns the changes that the store lacks, and marks their records as uncertain.
func (s *serverHolds) beginWrite() (add, remove []StoredHold) {
	outdated := maps.Clone(s.records)
	for _, e := range s.entries {
		if !e.held {
			continue
		}
		delete(outdated, e.record)
		if !s.records[e.record] {
			add = append(add, e.record)
		}
	}
	remove = slices.Collect(maps.Keys(outdated))
	for _, h := range slices.Concat(add, remove) {
		s.records[h] = false
	}
	return add, remove
}

func (s *serverHolds) endWrite(added, removed []StoredHold) {
	for _, h := range added {
		if _, tracked := s.records[h]; tracked { // unless its robot was removed meanwhile
			s.records[h] = true
		}
	}
	for _, h := range removed {
		delete(s.records, h)
	}
}

// find returns a robot's entry, or nil if assignHolds has not seen the robot.
func (l *holdLedger) find(one *robot) *holdEntry {
	if server := l.servers[one.session.server.Address]; server != nil {
		return server.entries[one]
	}
	return nil
}

// holdEntry returns the entry of a robot whose pilot runs.
func (r *Robots) holdEntry(one *robot) *holdEntry {
	if r.ledger.holds.find(one) == nil {
		r.assignHolds(nil)
	}
	return r.ledger.holds.find(one)
}

// enter adds entries for the robots of a session.
func (l *holdLedger) enter(s *session) {
	server := l.servers[s.server.Address]
	if server == nil {
		server = &serverHolds{writing: make(chan struct{}, 1), entries: map[*robot]*holdEntry{}, records: map[StoredHold]bool{}}
		l.servers[s.server.Address] = server
	}
	layout := s.layoutDigest()
	for _, one := range s.robots {
		record := StoredHold{Robot: one.name, Address: s.server.Address, Devices: storablePatterns(one.patterns), Layout: layout}
		server.entries[one] = &holdEntry{server: server, record: record}
	}
}

// retire removes the entries of an ended session, and returns its holds, stored or not.
func (l *holdLedger) retire(s *session) (holds []StoredHold) {
	for _, one := range s.robots {
		e := l.find(one)
		if e == nil {
			continue
		}
		delete(e.server.entries, one)
		e.follow(one.pilot)
		if !e.held { // nobody retries a release that is not stored, so the store decides
			maps.DeleteFunc(e.server.records, func(h StoredHold, _ bool) bool { return h.Robot == one.name })
			continue
		}
		holds = append(holds, e.record)
		if s.server.Turn != 0 && e.server.records[e.record] { // it moves with the fleet's claim
			l.warned[e.record] = true
		}
		delete(e.server.records, e.record)
	}
	return holds
}

// assignHolds gives the stored holds and those of ended sessions to the robots that are new,
// and warns of each hold that none inherits.
func (r *Robots) assignHolds(gone []*session) {
	l := &r.ledger.holds
	if l.servers == nil {
		l.servers = map[string]*serverHolds{}
		l.warned = map[StoredHold]bool{}
	}
	fresh := newcomers{map[string][]*session{}, map[string]*robot{}, map[*session]string{}}
	for _, s := range r.now().players {
		if l.find(s.robots[0]) == nil {
			l.enter(s)
			fresh.add(s)
		}
	}
	var offered []StoredHold // only now: in a fleet, another broker may release them
	for _, s := range gone {
		if s.server.Turn == 0 {
			l.left = append(l.left, l.retire(s)...)
		} else {
			offered = append(offered, l.retire(s)...)
		}
	}
	if r.config.Holds != nil {
		offered = append(offered, l.untracked(r.config.Holds.Holds())...)
	}
	bequeath := func(h StoredHold) bool { return l.bequeath(h, fresh.heirsOf(h)) }
	l.left = slices.DeleteFunc(l.left, bequeath)
	r.warnOfHolds(slices.Concat(l.left, slices.DeleteFunc(offered, bequeath)))
	for _, s := range gone {
		if server := l.servers[s.server.Address]; s.server.Turn != 0 && server != nil && len(server.entries) == 0 {
			delete(l.servers, s.server.Address)
		}
	}
}

// untracked returns the records that belong to no server of the ledger.
func (l *holdLedger) untracked(stored []StoredHold) []StoredHold {
	tracked := map[StoredHold]bool{}
	for _, server := range l.servers {
		for h := range server.records {
			tracked[h] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(stored), func(h StoredHold) bool { return tracked[h] })
}

// bequeath holds the heirs of a record, and reports whether there are any.
func (l *holdLedger) bequeath(h StoredHold, heirs []*robot) bool {
	for _, one := range heirs {
		e := l.find(one)
		e.server.records[h] = false
		if !e.held {
			e.set(restoredHold(h))
		}
	}
	return len(heirs) > 0
}

// warnOfHolds logs each of the holds without a robot once.
func (r *Robots) warnOfHolds(orphans []StoredHold) {
	l := &r.ledger.holds
	warned := map[StoredHold]bool{}
	for _, h := range orphans {
		if !l.warned[h] && !warned[h] {
			r.log.Warn("a hold remains for a robot that this broker does not read; if another broker reads it, hold it there", "robot", h.Robot, "player", h.Address)
		}
		warned[h] = true
	}
	l.warned = warned
}

package ledger

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"callboard/bridge/internal/owed"
	"callboard/subscribe/protocol"
)

const maxStoredPatterns = 2048 // bytes; a robot with more counts as having all devices

// holdBook tracks which robot each stored hold belongs to. The ledger's lock guards it.
type holdBook struct {
	servers map[string]*serverHolds // by address
	left    []owed.Hold             // of removed robots; they may not be stored
	warned  map[owed.Hold]bool
}

// serverHolds is the part of the ledger for one Player server.
type serverHolds struct {
	changes uint64 // counts calls of StoreHold
	written uint64 // of those, how many a successful write has covered

	writing chan struct{} // holds one during a write
	entries map[Robot]*holdEntry
	// records may be in the store, and certainly are if true. The next write removes those
	// that no entry has. Until then, nobody inherits them.
	records map[owed.Hold]bool
}

// holdEntry is what the store should have of one robot.
type holdEntry struct {
	server  *serverHolds
	record  owed.Hold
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
func (e *holdEntry) follow(hold *protocol.Hold) {
	if hold != nil || e.piloted {
		e.set(hold)
	}
}

func storablePatterns(patterns []string) string {
	joined := strings.Join(patterns, " ")
	if len(joined) > maxStoredPatterns || slices.Contains(patterns, "*") {
		return ""
	}
	return joined
}

// storableName bounds a name, because a record is a key of the store.
func storableName(name string) string {
	return fmt.Sprintf("%.512s", strings.ToValidUTF8(name, "?"))
}

// beginWrite returns the changes that the store lacks, and marks their records as uncertain.
func (s *serverHolds) beginWrite() (add, remove []owed.Hold) {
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

func (s *serverHolds) endWrite(added, removed []owed.Hold) {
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
func (b *holdBook) find(one Robot) *holdEntry {
	if server := b.servers[one.Server.Address]; server != nil {
		return server.entries[one]
	}
	return nil
}

// enter adds entries for the robots of a server.
func (b *holdBook) enter(s *Server) {
	server := b.servers[s.Address]
	if server == nil {
		server = &serverHolds{writing: make(chan struct{}, 1), entries: map[Robot]*holdEntry{}, records: map[owed.Hold]bool{}}
		b.servers[s.Address] = server
	}
	digest := s.Layout.Digest()
	for i, one := range s.Layout.Robots {
		record := owed.Hold{Robot: one.Name, Address: s.Address, Devices: storablePatterns(one.Patterns), Layout: digest}
		server.entries[Robot{s, i}] = &holdEntry{server: server, record: record}
	}
}

// retire removes the entry of an ended robot, and returns its hold, stored or not.
func (b *holdBook) retire(legacy Legacy) (record owed.Hold, held bool) {
	r := legacy.Robot
	e := b.find(r)
	if e == nil {
		return owed.Hold{}, false
	}
	delete(e.server.entries, r)
	e.follow(legacy.Hold)
	if !e.held { // nobody retries a release that is not stored, so the store decides
		maps.DeleteFunc(e.server.records, func(h owed.Hold, _ bool) bool { return h.Robot == r.name() })
		return owed.Hold{}, false
	}
	if r.Server.Fleet && e.server.records[e.record] { // it moves with the fleet's claim
		b.warned[e.record] = true
	}
	delete(e.server.records, e.record)
	return e.record, true
}

// assignHolds gives the stored holds and those of ended robots to the robots that are new,
// and warns of each hold that none inherits. It requires l.mu.
func (l *Ledger) assignHolds(ended []Legacy) {
	b := &l.holds
	fresh := newHeirs()
	for _, s := range l.servers {
		if b.find(Robot{s, 0}) == nil {
			b.enter(s)
			fresh.add(s)
		}
	}
	var offered []owed.Hold // only now: in a fleet, another broker may release them
	for _, legacy := range ended {
		record, held := b.retire(legacy)
		if held && legacy.Robot.Server.Fleet {
			offered = append(offered, record)
		} else if held {
			b.left = append(b.left, record)
		}
	}
	if l.config.Holds != nil {
		offered = append(offered, b.untracked(l.config.Holds.Holds())...)
	}
	bequeath := func(h owed.Hold) bool {
		robots, inDoubt := fresh.ofHold(h)
		if inDoubt && !b.isTracked(h) { // an ended robot's record is offered by the store too
			l.config.Logger.Warn("a held robot cannot be identified for certain, so all that may be it are held; check the holds",
				"robot", h.Robot, "player", h.Address, "held", namesOf(robots))
		}
		return b.bequeath(h, robots)
	}
	b.left = slices.DeleteFunc(b.left, bequeath)
	b.warn(l.config.Logger, slices.Concat(b.left, slices.DeleteFunc(offered, bequeath)))
	for _, legacy := range ended {
		s := legacy.Robot.Server
		if server := b.servers[s.Address]; s.Fleet && server != nil && len(server.entries) == 0 {
			delete(b.servers, s.Address)
		}
	}
}

// untracked returns the records that belong to no server of the ledger.
func (b *holdBook) untracked(stored []owed.Hold) []owed.Hold {
	tracked := map[owed.Hold]bool{}
	for _, server := range b.servers {
		for h := range server.records {
			tracked[h] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(stored), func(h owed.Hold) bool { return tracked[h] })
}

// isTracked reports whether a record belongs to a server of the ledger.
func (b *holdBook) isTracked(h owed.Hold) bool {
	for _, server := range b.servers {
		if _, tracked := server.records[h]; tracked {
			return true
		}
	}
	return false
}

func namesOf(robots []Robot) string {
	var names []string
	for _, r := range robots {
		names = append(names, r.name())
	}
	return strings.Join(names, ", ")
}

// bequeath holds the heirs of a record, and reports whether there are any.
func (b *holdBook) bequeath(h owed.Hold, robots []Robot) bool {
	for _, one := range robots {
		e := b.find(one)
		e.server.records[h] = false
		if !e.held {
			e.set(restoredHold(h))
		}
	}
	return len(robots) > 0
}

// warn logs each of the holds without a robot once.
func (b *holdBook) warn(log *slog.Logger, orphans []owed.Hold) {
	warned := map[owed.Hold]bool{}
	for _, h := range orphans {
		if !b.warned[h] && !warned[h] {
			log.Warn("a hold remains for a robot that this broker does not read; if another broker reads it, hold it there", "robot", h.Robot, "player", h.Address)
		}
		warned[h] = true
	}
	b.warned = warned
}

package ledger

import (
	"log/slog"
	"maps"
	"slices"
	"strings"
)

// holdBook tracks which robot each stored hold belongs to. The ledger's lock guards it.
type holdBook struct {
	servers map[string]*serverHolds // by address
	left    []StoredHold            // of removed robots; they may not be stored
	warned  map[Place]bool
}

// serverHolds is the part of the ledger for one Player server.
type serverHolds struct {
	changes uint64 // counts calls of StoreHold
	written uint64 // of those, how many a successful write has covered

	writing chan struct{} // holds one during a write
	entries map[Robot]*holdEntry
	// records may be in the store, and certainly are if true. The next write removes those
	// that no entry has. Until then, nobody inherits them.
	records map[StoredHold]bool
}

// beginWrite returns the changes that the store lacks, and marks their records as uncertain.
func (s *serverHolds) beginWrite() (add, remove []StoredHold) {
	outdated := maps.Clone(s.records)
	for _, e := range s.entries {
		for _, record := range e.records() {
			delete(outdated, record)
			if !s.records[record] {
				add = append(add, record)
			}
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
		server = &serverHolds{writing: make(chan struct{}, 1), entries: map[Robot]*holdEntry{}, records: map[StoredHold]bool{}}
		b.servers[s.Address] = server
	}
	digest := s.Layout.Digest()
	for i, one := range s.Layout.Robots {
		place := Place{Robot: one.Name, Address: s.Address, Devices: joinPatterns(one.Patterns), Layout: digest}
		server.entries[Robot{s, i}] = &holdEntry{server: server, place: place}
	}
}

// retire removes the entry of an ended robot, and returns the records of its holds, stored or not.
func (b *holdBook) retire(legacy Legacy) []StoredHold {
	r := legacy.Robot
	e := b.find(r)
	if e == nil {
		return nil
	}
	delete(e.server.entries, r)
	e.follow(legacy.Holds)
	records := e.records()
	if records != nil && r.Server.Fleet && e.server.records[records[0]] { // it moves with the fleet's claim
		b.warned[e.place] = true
	}
	// Nobody retries a release that is not stored, so the store decides.
	maps.DeleteFunc(e.server.records, func(h StoredHold, _ bool) bool { return h.Robot == r.name() })
	return records
}

// assignHolds gives the stored holds and those of ended robots to the robots that are new,
// and warns of each hold that none inherits. It requires l.mu.
func (l *Ledger) assignHolds(ended []Legacy) {
	b := &l.holds
	var offered []StoredHold // only now: in a fleet, another broker may release them
	for _, legacy := range ended {
		if records := b.retire(legacy); legacy.Robot.Server.Fleet {
			offered = append(offered, records...)
		} else {
			b.left = append(b.left, records...)
		}
	}
	if l.config.Holds != nil {
		offered = append(offered, b.untracked(l.config.Holds.Holds())...)
	}
	inDoubt := b.inDoubt()
	fresh := newHeirs()
	for _, s := range l.servers {
		if b.find(Robot{s, 0}) == nil {
			b.enter(s)
			fresh.add(s)
		}
	}
	inherited := map[Place]bool{}
	for place, records := range byPlace(slices.Concat(b.left, offered, inDoubt)) {
		inherited[place] = l.bequeath(fresh, place, records)
	}
	isInherited := func(h StoredHold) bool { return inherited[h.Place] }
	b.left = slices.DeleteFunc(b.left, isInherited)
	b.warn(l.config.Logger, slices.Concat(b.left, slices.DeleteFunc(offered, isInherited)))
	for _, legacy := range ended {
		s := legacy.Robot.Server
		if server := b.servers[s.Address]; s.Fleet && server != nil && len(server.entries) == 0 {
			delete(b.servers, s.Address)
		}
	}
}

func byPlace(records []StoredHold) map[Place][]StoredHold {
	groups := map[Place][]StoredHold{}
	for _, h := range records {
		if !slices.Contains(groups[h.Place], h) {
			groups[h.Place] = append(groups[h.Place], h)
		}
	}
	return groups
}

// untracked returns the records that belong to no server of the ledger.
func (b *holdBook) untracked(stored []StoredHold) []StoredHold {
	tracked := map[StoredHold]bool{}
	for _, server := range b.servers {
		for h := range server.records {
			tracked[h] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(stored), func(h StoredHold) bool { return tracked[h] })
}

func (b *holdBook) inDoubt() (records []StoredHold) {
	for _, server := range b.servers {
		for _, e := range server.entries {
			records = append(records, e.inDoubt...)
		}
	}
	return records
}

func namesOf(robots []Robot) string {
	var names []string
	for _, r := range robots {
		names = append(names, r.name())
	}
	return strings.Join(names, ", ")
}

// bequeath passes the records of a place to its heirs, and reports whether there are any.
func (l *Ledger) bequeath(candidates heirs, place Place, records []StoredHold) bool {
	robots, inDoubt := candidates.ofHold(place)
	if inDoubt {
		l.config.Logger.Warn("a held robot cannot be identified for certain, so all that may be it are held; check the holds",
			"robot", place.Robot, "player", place.Address, "held", namesOf(robots))
	}
	for _, one := range robots {
		e := l.holds.find(one)
		for _, h := range records {
			e.server.records[h] = false
		}
		list := holdsOf(records)
		if inDoubt || one.name() != place.Robot {
			list = list.AfterRename()
		}
		e.set(e.holds.With(list...).ByAge())
		if inDoubt && !one.Server.Fleet {
			e.inDoubt = append(e.inDoubt, records...)
		}
	}
	return len(robots) > 0
}

// warn logs each held robot that is missing once.
func (b *holdBook) warn(log *slog.Logger, orphans []StoredHold) {
	warned := map[Place]bool{}
	for _, h := range orphans {
		if !b.warned[h.Place] && !warned[h.Place] {
			log.Warn("a hold remains for a robot that this broker does not read; if another broker reads it, hold it there", "robot", h.Robot, "player", h.Address)
		}
		warned[h.Place] = true
	}
	b.warned = warned
}

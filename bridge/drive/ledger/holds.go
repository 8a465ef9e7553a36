package ledger

import (
	"log/slog"
	"maps"
	"slices"
	"strings"

	"callboard/bridge/drive/stopkeys"
)

// holdBook tracks which robot each stored hold belongs to. The ledger's lock guards it.
type holdBook struct {
	servers map[string]*serverHolds // by address
	left    []stopkeys.Hold         // of removed robots; they may not be stored
	warned  map[stopkeys.Hold]bool
}

// serverHolds is the part of the ledger for one Player server.
type serverHolds struct {
	changes uint64 // counts calls of StoreHold
	written uint64 // of those, how many a successful write has covered

	writing chan struct{} // holds one during a write
	entries map[Robot]*holdEntry
	// records may be in the store, and certainly are if true. The next write removes those
	// that no entry has. Until then, nobody inherits them.
	records map[stopkeys.Hold]bool
}

// beginWrite returns the changes that the store lacks, and marks their records as uncertain.
func (s *serverHolds) beginWrite() (add, remove []stopkeys.Hold) {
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

func (s *serverHolds) endWrite(added, removed []stopkeys.Hold) {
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
		server = &serverHolds{writing: make(chan struct{}, 1), entries: map[Robot]*holdEntry{}, records: map[stopkeys.Hold]bool{}}
		b.servers[s.Address] = server
	}
	digest := s.Layout.Digest()
	for i, one := range s.Layout.Robots {
		place := stopkeys.Hold{Robot: one.Name, Address: s.Address, Devices: storablePatterns(one.Patterns), Layout: digest}
		server.entries[Robot{s, i}] = &holdEntry{server: server, place: place}
	}
}

// retire removes the entry of an ended robot, and returns the records of its holds, stored or not.
func (b *holdBook) retire(legacy Legacy) []stopkeys.Hold {
	r := legacy.Robot
	e := b.find(r)
	if e == nil {
		return nil
	}
	delete(e.server.entries, r)
	e.follow(legacy.Holds)
	records := e.records()
	if records != nil && r.Server.Fleet && e.server.records[records[0]] { // it moves with the fleet's claim
		b.warned[records[0]] = true
	}
	// Nobody retries a release that is not stored, so the store decides.
	maps.DeleteFunc(e.server.records, func(h stopkeys.Hold, _ bool) bool { return h.Robot == r.name() })
	return records
}

// assignHolds gives the stored holds and those of ended robots to the robots that are new,
// and warns of each hold that none inherits. It requires l.mu.
func (l *Ledger) assignHolds(ended []Legacy) {
	b := &l.holds
	var offered []stopkeys.Hold // only now: in a fleet, another broker may release them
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
	inherited := map[stopkeys.Hold]bool{}
	for anchor, records := range byAnchor(slices.Concat(b.left, offered, inDoubt)) {
		inherited[anchor] = l.bequeath(fresh, anchor, records)
	}
	isInherited := func(h stopkeys.Hold) bool { return inherited[h.Anchor()] }
	b.left = slices.DeleteFunc(b.left, isInherited)
	b.warn(l.config.Logger, slices.Concat(b.left, slices.DeleteFunc(offered, isInherited)))
	for _, legacy := range ended {
		s := legacy.Robot.Server
		if server := b.servers[s.Address]; s.Fleet && server != nil && len(server.entries) == 0 {
			delete(b.servers, s.Address)
		}
	}
}

func byAnchor(records []stopkeys.Hold) map[stopkeys.Hold][]stopkeys.Hold {
	groups := map[stopkeys.Hold][]stopkeys.Hold{}
	for _, h := range records {
		if !slices.Contains(groups[h.Anchor()], h) {
			groups[h.Anchor()] = append(groups[h.Anchor()], h)
		}
	}
	return groups
}

// untracked returns the records that belong to no server of the ledger.
func (b *holdBook) untracked(stored []stopkeys.Hold) []stopkeys.Hold {
	tracked := map[stopkeys.Hold]bool{}
	for _, server := range b.servers {
		for h := range server.records {
			tracked[h] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(stored), func(h stopkeys.Hold) bool { return tracked[h] })
}

func (b *holdBook) inDoubt() (records []stopkeys.Hold) {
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

// bequeath passes the records of an anchor to its heirs, and reports whether there are any.
// Without the anchor itself, they hold nobody, and the heirs' next write removes them.
func (l *Ledger) bequeath(candidates heirs, anchor stopkeys.Hold, records []stopkeys.Hold) bool {
	robots, inDoubt := candidates.ofHold(anchor)
	isHeld := slices.Contains(records, anchor)
	if inDoubt && isHeld {
		l.config.Logger.Warn("a held robot cannot be identified for certain, so all that may be it are held; check the holds",
			"robot", anchor.Robot, "player", anchor.Address, "held", namesOf(robots))
	}
	for _, one := range robots {
		e := l.holds.find(one)
		for _, h := range records {
			e.server.records[h] = false
		}
		list := holdsOf(anchor, records)
		if inDoubt || one.name() != anchor.Robot {
			list = list.AfterRename()
		}
		if isHeld {
			e.set(e.holds.With(list...).ByAge())
		}
		if isHeld && inDoubt && !one.Server.Fleet {
			e.inDoubt = append(e.inDoubt, records...)
		}
	}
	return len(robots) > 0
}

// warn logs each of the holds without a robot once.
func (b *holdBook) warn(log *slog.Logger, orphans []stopkeys.Hold) {
	warned := map[stopkeys.Hold]bool{}
	for _, h := range orphans {
		if h.Detail == "" && !b.warned[h] && !warned[h] {
			log.Warn("a hold remains for a robot that this broker does not read; if another broker reads it, hold it there", "robot", h.Robot, "player", h.Address)
		}
		warned[h] = true
	}
	b.warned = warned
}

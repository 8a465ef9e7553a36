package subscribe

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"sync/atomic"

	"callboard/internal/concurrent"
	"callboard/subscribe/condition"
	"callboard/subscribe/internal/immutable"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

// Key names a client's set of subscriptions in the matcher. The broker
// chooses it; the matcher only hands it back.
type Key uint64

// Config configures a Matcher.
type Config struct {
	Zones           map[string][][2]float64 // polygons for inside(), in m; default none
	ConditionLength int                     // characters that a condition may have; default 4096
	ClientLoad      int                     // load that the subscriptions of a client may have together (see Subscription.Load); default 1,000,000: about 10 ms a reading
	HistoryMemory   int64                   // bytes that temporal operators may hold on all robots together; default 1 GiB
	Proximity       proximity.Config        // of the stages that sessions report to
}

// Matcher holds the subscriptions and tests readings against them. Sessions
// read immutable snapshots of it and never wait; Prepare, PrepareEdits, Install and
// Remove are for one goroutine at a time, Compile for any number.
type Matcher struct {
	compiler *condition.Compiler
	load     int // of a client
	seed     maphash.Seed
	snapshot concurrent.Pointer[snapshot]
	recent   [maxRecent]concurrent.Pointer[compiled]
	probes   [maxRecent]concurrent.Pointer[Probe] // see sharedProbe

	historyLimit int64
	historyBytes atomic.Int64

	proximity proximity.Config
	sharing   concurrent.Pointer[demand] // has only arguments, and is new each time SharePoses turns on

	// What follows belongs to the goroutine that installs.
	newest   *snapshot        // that was prepared, perhaps not visible yet
	keys     map[Key][]*entry // by ascending id
	scopes   map[string]*scopeUse
	scoped   uint64 // numbers given to scopes
	origins  uint32 // see entry.origin
	programs uint64 // numbers given to programs
	values   map[string]*valueUse
	slots    uint32   // of values, given so far
	free     []uint32 // of them, those that are in use no more
}

// valueUse counts the programs that have a value of their own.
type valueUse struct {
	slot uint32
	uses int
}

// scopeUse counts who uses a scope.
type scopeUse struct {
	number uint64
	uses   int
}

// New makes a Matcher without subscriptions. An unusable zone is an error.
func New(c Config) (*Matcher, error) {
	history := cmp.Or(c.HistoryMemory, defaultHistoryMemory)
	compiler, err := condition.New(condition.Config{Zones: c.Zones, Length: c.ConditionLength, History: history / 2})
	if err != nil {
		return nil, err
	}
	m := &Matcher{compiler: compiler, load: cmp.Or(c.ClientLoad, defaultClientLoad), seed: maphash.MakeSeed(), keys: map[Key][]*entry{}, scopes: map[string]*scopeUse{}, values: map[string]*valueUse{}}
	m.historyLimit = history
	m.proximity = c.Proximity.WithDefaults()
	m.slots = uint32(condition.SchemaValues())
	m.newest = &snapshot{seed: m.seed}
	m.snapshot.Store(m.newest)
	return m, nil
}

const defaultClientLoad = 1_000_000

// Admit refuses a subscription that is too much together with what a client
// has: load is the sum of Subscription.Load of all its others. Safe for
// concurrent use.
func (m *Matcher) Admit(load int, next *Subscription) *protocol.Problem {
	if load+next.Load() <= m.load {
		return m.AdmitArguments(next, nil)
	}
	return &protocol.Problem{Code: protocol.TooCostly, Message: fmt.Sprintf(
		"the client's conditions cost too much together: this one takes %d steps a reading, the others %d, the limit is %d", next.Load(), load, m.load)}
}

// Version is that of the newest snapshot. Safe for concurrent use.
func (m *Matcher) Version() uint64 { return m.snapshot.Load().version }

// Size counts what is installed. Safe for concurrent use.
func (m *Matcher) Size() (conditions int) { return immutable.Len(m.snapshot.Load().texts) }

// Reads reports whether an installed subscription selects a robot, or may compare another with
// it, here or at another broker. Safe for concurrent use.
func (m *Matcher) Reads(robot string) bool {
	s := m.snapshot.Load()
	if _, isNamed := s.robot(robot); isNamed || s.demand != nil || m.sharing.Load() != nil {
		return true
	}
	return !immutable.All(s.scopes, func(in scoped) bool { return !in.scope.has(robot) })
}

// Keys counts the keys that have subscriptions. Safe for concurrent use.
func (m *Matcher) Keys() int { return m.snapshot.Load().keys }

// change puts entries and takes others away, in one snapshot.
func (m *Matcher) change(put, gone []*entry) *snapshot {
	s := *m.newest
	s.version++
	s.keys = len(m.keys)
	s.ended += uint64(len(gone))
	slices.SortFunc(gone, func(a, b *entry) int { return cmp.Compare(a.number, b.number) })
	asks := func(e *entry) bool { return e.sub.Spec.Messages }
	if slices.ContainsFunc(gone, asks) {
		s.messages = slices.DeleteFunc(slices.Clone(s.messages), func(e *entry) bool { return slices.Contains(gone, e) })
	}
	for _, e := range gone {
		m.place(&s, e, false)
		s.countBased(e.sub, -1)
		s.countSteps(e.sub, -1)
		s.countTopics(e, -1)
		if len(e.sub.arguments) > 0 {
			s.fleet = immutable.Without(s.fleet, e.number)
		}
		s.demand = s.demand.add(e.sub, -1)
		s.temporal -= len(e.sub.tracks)
		m.release(&s, e)
	}
	for _, e := range put {
		s.entries++
		s.temporal += len(e.sub.tracks)
		e.number = s.entries
		e.program = m.intern(&s, e.sub.program, true)
		for _, sel := range e.sub.selected {
			m.intern(&s, sel.program, false)
		}
		m.place(&s, e, true)
		s.countBased(e.sub, 1)
		s.countSteps(e.sub, 1)
		s.countTopics(e, 1)
		if len(e.sub.arguments) > 0 {
			s.fleet = immutable.With(s.fleet, s.version, e.number, e)
		}
		s.demand = s.demand.add(e.sub, 1)
		if asks(e) {
			s.messages = append(slices.Clip(s.messages), e)
		}
	}
	for _, e := range gone {
		e.ended.Store(s.version)
	}
	return &s
}

// place puts an entry where sessions find it, or takes it away.
func (m *Matcher) place(s *snapshot, e *entry, put bool) {
	if names, ok := e.names(); ok {
		for _, name := range names {
			plan := e.program.program.Plan(name, true)
			if plan.Never && !e.sub.tellsFalse() {
				continue
			}
			old, _ := s.robot(name)
			if b := old.change(s.version, e, &plan, put); !b.same(old) {
				s.setRobot(name, b)
			}
		}
		return
	}
	robots := e.sub.Spec.Robots
	plan := e.program.program.Plan("", false)
	name := strings.Join(robots, "\x00") + "\x01" + strings.Join(e.sub.Allowed, "\x00")
	if len(name) >= sha256.Size { // a list of names may have a megabyte
		sum := sha256.Sum256([]byte(name))
		name = string(sum[:])
	}
	use := m.scopes[name]
	if use == nil {
		m.scoped++
		use = &scopeUse{number: m.scoped}
		m.scopes[name] = use
	}
	in, ok := immutable.Get(s.scopes, use.number)
	if !ok {
		in.scope = &scope{robots: robots, allowed: e.sub.Allowed}
	}
	in.bucket = in.bucket.change(s.version, e, &plan, put)
	if put {
		use.uses++
	} else if use.uses--; use.uses == 0 {
		delete(m.scopes, name)
		s.scopes = immutable.Without(s.scopes, use.number)
		return
	}
	s.scopes = immutable.With(s.scopes, s.version, use.number, in)
}

// intern returns the one program of a text, and counts one more use of it.
func (m *Matcher) intern(s *snapshot, p *condition.Program, truth bool) *program {
	found := s.findText(p.Text(), p.Freshness(), truth)
	if found == nil {
		m.programs++
		found = &program{number: m.programs, program: p, truth: truth, slots: m.slotsOf(p)}
		h := hash(m.seed, p.Text())
		list, _ := immutable.Get(s.texts, h)
		s.texts = immutable.With(s.texts, s.version, h, append(slices.Clone(list), found))
	}
	found.uses++
	return found
}

// slotsOf assigns slots to a program's own values. The same values have the
// same.
func (m *Matcher) slotsOf(p *condition.Program) []uint32 {
	var slots []uint32
	for _, v := range p.Own() {
		use := m.values[v.Key()]
		if use == nil {
			use = &valueUse{slot: m.slots}
			if n := len(m.free); n > 0 {
				use.slot, m.free = m.free[n-1], m.free[:n-1]
			} else {
				m.slots++
			}
			m.values[v.Key()] = use
		}
		use.uses++
		slots = append(slots, use.slot)
	}
	return slots
}

func (m *Matcher) freeSlots(p *program) {
	for _, v := range p.program.Own() {
		use := m.values[v.Key()]
		if use.uses--; use.uses == 0 {
			m.free = append(m.free, use.slot)
			delete(m.values, v.Key())
		}
	}
}

// release counts one use less of an entry's programs.
func (m *Matcher) release(s *snapshot, e *entry) {
	drop := func(p *program) {
		if p.uses--; p.uses > 0 {
			return
		}
		m.freeSlots(p)
		h := hash(m.seed, p.program.Text())
		list, _ := immutable.Get(s.texts, h)
		list = slices.DeleteFunc(slices.Clone(list), func(o *program) bool { return o == p })
		if len(list) == 0 {
			s.texts = immutable.Without(s.texts, h)
		} else {
			s.texts = immutable.With(s.texts, s.version, h, list)
		}
	}
	drop(e.program)
	for _, sel := range e.sub.selected {
		if p := s.findText(sel.program.Text(), sel.program.Freshness(), false); p != nil {
			drop(p)
		}
	}
}

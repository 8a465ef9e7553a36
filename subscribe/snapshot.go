package subscribe

import (
	"hash/maphash"
	"slices"
	"sync/atomic"

	"callboard/subscribe/condition"
	"callboard/subscribe/internal/immutable"
)

// snapshot is one version of all that is installed. It is immutable; an
// install makes another that shares all but the changed paths with it.
//
// A subscription stands under the names of the robots that it lists or whose
// names its condition asks for, else under its scope, which sessions match
// once; there under the kinds of readings that test it; and there under the
// intervals of a value without which its condition is false. So a reading
// meets hardly more than what it matches.
type snapshot struct {
	version  uint64
	robots   immutable.Trie[[]namedBucket] // by hash of the name
	scopes   immutable.Trie[scoped]        // by the scope's number
	texts    immutable.Trie[[]*program]    // by hash of the text
	entries  uint64                        // all entries' numbers are up to it
	ended    uint64                        // entries that have ended so far
	temporal int                           // tracks of all entries
	demand   *demand                       // for poses; nil if there is none
	// messages are the entries that ask for the messages that readings came of.
	messages []*entry
	topical  immutable.Trie[*entry] // those that name ROS topics, by number
	// selections are the device patterns that can change a sector term, by their hash.
	selections immutable.Trie[countedSelection]
	fleet      immutable.Trie[*entry] // those with arguments of fleet functions, by number
	keys       int                    // that have entries
	// useBase counts the entries that use a robot's base, selectBase those of them that select devices.
	useBase, selectBase int
	// These count the entries whose matches can wait for a step on any robot, and those of each stepUse.
	stepUsers, alwaysRepeated, repeatedForSeveral int
	seed                                          maphash.Seed
}

// namedBucket is what is installed for one robot by its name.
type namedBucket struct {
	robot  string
	bucket bucket
}

// scope is a set of robots by patterns: those asked for and those allowed.
type scope struct{ robots, allowed []string }

func (s *scope) has(robot string) bool {
	return MatchesAny(s.robots, robot) && MatchesAny(s.allowed, robot)
}

// scoped is what is installed for a scope.
type scoped struct {
	scope  *scope
	bucket bucket
}

// program is an installed expression, shared by all with the same text.
type program struct {
	number  uint64
	program *condition.Program
	slots   []uint32 // of the program's own values
	truth   bool     // it is a condition, not a selected expression
	uses    int32    // the matcher's count
}

// slot says where sessions keep a value of the program. Those of the schema
// have their numbers.
func (p *program) slot(value int) uint64 {
	if own := value - condition.SchemaValues(); own >= 0 {
		return uint64(p.slots[own])
	}
	return uint64(value)
}

// value returns a value of the program by its number.
func (p *program) value(number int) *condition.Value {
	if own := number - condition.SchemaValues(); own >= 0 {
		return p.program.Own()[own]
	}
	return condition.SchemaValue(number)
}

// entry is a subscription while it is installed.
type entry struct {
	key     Key
	sub     *Subscription
	number  uint64
	program *program
	ended   atomic.Uint64 // the version from which on it is installed no more; 0: it is
	failed  atomic.Uint32 // the kinds of failure that were reported to its owner
	origin  uint32        // shared with the entry that it replaced

	isUpdate bool // it has replaced an entry of the same id
}

// Kinds of failure, each of which is reported once.
const (
	reportedError = 1 << iota
	reportedCost
)

// report marks a kind of failure as reported, and returns true the first time.
func (e *entry) report(kind uint32) bool { return e.failed.Or(kind)&kind == 0 }

// maxNames is how many robots' names a subscription may ask for and still
// stand under each of them.
const maxNames = 16

// names lists the robots that the entry can match, if they are few and known:
// by the subscription, or else by its condition.
func (e *entry) names() (names []string, ok bool) {
	names = e.sub.Spec.Robots
	if len(names) == 0 || slices.ContainsFunc(names, func(p string) bool { return !literal(p) }) {
		if e.sub.tellsFalse() {
			return nil, false
		}
		if names, ok = e.program.program.Robots(); !ok {
			return nil, false
		}
	}
	if len(names) > maxNames {
		return nil, false
	}
	var wanted []string
	for _, name := range names {
		if !slices.Contains(wanted, name) && e.sub.wantsRobot(name) {
			wanted = append(wanted, name)
		}
	}
	return wanted, true
}

// hash returns a number for a text, the same for few others that nobody can
// choose. It has few bits, for a dense trie.
func hash(seed maphash.Seed, s string) uint64 {
	const bits = 20
	return maphash.String(seed, s) >> (64 - bits)
}

// findText returns the installed program of a text and its arguments' freshness, nil if there is none.
func (s *snapshot) findText(text, freshness string, truth bool) *program {
	list, _ := immutable.Get(s.texts, hash(s.seed, text))
	for _, p := range list {
		if p.truth == truth && p.program.Text() == text && p.program.Freshness() == freshness {
			return p
		}
	}
	return nil
}

// robot returns what is installed for a robot by its name.
func (s *snapshot) robot(name string) (b bucket, ok bool) {
	list, _ := immutable.Get(s.robots, hash(s.seed, name))
	for i := range list {
		if list[i].robot == name {
			return list[i].bucket, true
		}
	}
	return bucket{}, false
}

// setRobot changes what is installed for a robot by its name.
func (s *snapshot) setRobot(name string, b bucket) {
	h := hash(s.seed, name)
	list, _ := immutable.Get(s.robots, h)
	list = slices.DeleteFunc(slices.Clone(list), func(n namedBucket) bool { return n.robot == name })
	if b.kinds != 0 {
		list = append(list, namedBucket{name, b})
	}
	if len(list) == 0 {
		s.robots = immutable.Without(s.robots, h)
		return
	}
	s.robots = immutable.With(s.robots, s.version, h, list)
}

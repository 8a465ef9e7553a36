package presses

import (
	"maps"
	"slices"

	"callboard/subscribe/proximity"
)

const (
	// maxTaken also leaves room for the spells of a button's previous broker, which may return.
	maxTaken = 6 * maxPerValue
	// maxSources is how many robots a Reader remembers before it drops those that have left.
	maxSources = 256
)

// Reader is the spells that one robot has taken, by argument. Its JSON is stored.
type Reader map[uint64]*progress

type progress struct {
	Since int64              `json:"since"` // µs, Unix: when the robot got a latch with the argument
	Taken map[string][]int64 `json:"taken"` // Spell.Began, by robot
}

// Following returns a reader of exactly these arguments. now is in µs, Unix.
func (r Reader) Following(arguments []uint64, now int64) Reader {
	next := Reader{}
	for _, argument := range arguments {
		p := r[argument]
		if p == nil || p.Taken == nil {
			p = &progress{Since: now, Taken: map[string][]int64{}}
		}
		next[argument] = p
	}
	return next
}

// Sources returns the indexes of a frame's members that have spells.
func Sources(f *proximity.Frame) (members []int) {
	if f.Fleet == nil {
		return nil
	}
	for i, m := range f.Fleet.Members {
		if m.Values != nil && len(m.Values.Spells) > 0 {
			members = append(members, i)
		}
	}
	return members
}

// Take takes the new spells of one of the Sources, and returns those that the frame does not show.
func (r Reader) Take(f *proximity.Frame, member int) (missed []Missed, hasChanged bool) {
	m := &f.Fleet.Members[member]
	for argument, p := range r {
		_, isKnown := p.Taken[m.Robot]
		for _, s := range m.Values.Spells {
			if s.Argument != argument || slices.Contains(p.Taken[m.Robot], s.Began) {
				continue
			}
			p.add(m, s)
			p.dropDeparted(f)
			hasChanged = true
			present, _ := f.ValueOf(m.Robot, member, argument)
			isShown := s.Length == 0 && present != nil && (present.Number != 0) == s.IsTrue
			precedesRule := !isKnown && s.Began+s.Length <= p.Since
			if !isShown && !precedesRule {
				missed = append(missed, Missed{spell: s, frame: f, member: member, hasValue: present != nil})
			}
		}
	}
	return missed, hasChanged
}

func (p *progress) add(m *proximity.Member, next proximity.Spell) {
	taken := append(p.Taken[m.Robot], next.Began)
	isUnlisted := func(began int64) bool {
		return !slices.ContainsFunc(m.Values.Spells, func(s proximity.Spell) bool { return s.Began == began })
	}
	if oldest := slices.IndexFunc(taken, isUnlisted); oldest >= 0 && len(taken) > maxTaken {
		taken = slices.Delete(taken, oldest, oldest+1)
	}
	p.Taken[m.Robot] = taken
}

func (p *progress) dropDeparted(f *proximity.Frame) {
	if len(p.Taken) <= maxSources+len(f.Fleet.Members) {
		return
	}
	maps.DeleteFunc(p.Taken, func(robot string, _ []int64) bool {
		_, missing := f.ValueOf(robot, 0, 0)
		return missing.Reason == proximity.Absent
	})
}

// Missed is a spell that a robot's rules have not seen.
type Missed struct {
	spell  proximity.Spell
	frame  *proximity.Frame
	member int

	hasValue bool // the frame has one for the spell's argument
}

// Latches reports whether the spell has made a condition true for a rule's `for`, in s. A spell
// whose end is unknown may have lasted. But if the frame has another value, it lags behind a
// bounce, and the rule will time the spell itself.
func (m Missed) Latches(seconds float64, holds func(*proximity.Frame) bool) bool {
	isEndUnknown := m.spell.Length == 0 && !m.hasValue
	mayHaveLasted := isEndUnknown || float64(m.spell.Length)/1e6 >= seconds
	return mayHaveLasted && holds(m.frameWith(m.spell.IsTrue)) && !holds(m.frameWith(!m.spell.IsTrue))
}

// frameWith returns the frame's values, with another for the spell's argument.
func (m Missed) frameWith(isTrue bool) *proximity.Frame {
	value := proximity.Value{Argument: m.spell.Argument, Until: proximity.Forever}
	if isTrue {
		value.Number = 1
	}
	members := slices.Clone(m.frame.Fleet.Members)
	list := []proximity.Value{value} // the first of an argument counts
	if present := members[m.member].Values; !present.Away {
		list = append(list, present.List...)
	}
	members[m.member].Values = &proximity.Values{List: list}
	f := proximity.NewFrame(m.frame.Time, nil, nil, true)
	f.Fleet = &proximity.Fleet{Members: members, Unheard: m.frame.Fleet.Unheard}
	return f
}

package view

import (
	"math"

	"callboard/player"
)

// scanner is one laser or sonar of a group.
type scanner struct {
	name       string
	dev        *player.Device // nil if it cannot be read
	reading    ranging        // nil if it has none, or is silent
	directions Directions     // if it has no reading
	isDue      bool           // its reading is missing only because the robot has just started
}

// covers reports whether the scanner's reading covers all of a sector.
func (s *scanner) covers(look sector) bool {
	return s.reading != nil && s.reading.spans(look) && s.reading.overlaps(look)
}

// faces reports whether the scanner's reading covers more of a sector than an edge.
func (s *scanner) faces(look sector) bool {
	return s.reading != nil && s.reading.overlaps(look.interior())
}

// isMissed reports whether the scanner has no reading, but may cover some of a sector.
func (s *scanner) isMissed(look sector) bool {
	return s.reading == nil && s.directions.Cover(&Need{look: look})
}

// group is the selected scanners of one kind, which answer sector terms together.
type group struct {
	roster     roster
	gathered   []scanner // see members
	isGathered bool
	tested     scanner // whose reading the other fields describe; a member if it is selected
	isSelected bool
	assumed    Assumption
	invalid    string // the member that made the latest check fail
}

// answersAlone reports whether the tested scanner covers a whole sector, so that others which do
// answer in their own tests.
func (g *group) answersAlone(look sector) bool { return g.isSelected && g.tested.covers(look) }

// sector returns the nearest return between two bearings in degrees.
func (g *group) sector(from, to float64) float64 {
	look, ok := newSector(from, to)
	if !ok {
		return g.tested.reading.reach()
	}
	return g.nearest(look, func(r ranging) float64 {
		if r.overlaps(look) {
			if distance := r.ownSector(from, to); distance < r.reach() {
				return distance
			}
		}
		return math.Inf(1)
	})
}

// corridor returns the nearest return in a strip. A scanner can look across the strip without
// covering any of the sector ahead.
func (g *group) corridor(width float64) float64 {
	ahead, _ := newSector(-30, 30)
	return g.nearest(ahead, func(r ranging) float64 { return r.(*Laser).nearestInStrip(width) })
}

// nearest combines the members' returns for a term on a sector. returnOf gives +Inf for none.
// Without any, the result is the longest reach of the members that cover the sector best, or NaN
// if a member without a reading might have seen something.
func (g *group) nearest(look sector, returnOf func(ranging) float64) float64 {
	alone := g.answersAlone(look)
	nearest := math.Inf(1)
	var wholeReach, partReach float64 // m; 0 without such a member
	var isMissed, isDue bool
	members := g.members()
	for i := range members {
		s := &members[i]
		switch {
		case s.isMissed(look):
			isMissed = true
			isDue = isDue || s.isDue
			continue
		case s.reading == nil:
			continue
		case s.covers(look):
			if alone && s.reading != g.tested.reading {
				continue
			}
			wholeReach = max(wholeReach, s.reading.reach())
		case s.reading.overlaps(look):
			partReach = max(partReach, s.reading.reach())
		}
		nearest = min(nearest, returnOf(s.reading))
		if g.assumed == AllBlocked || g.assumed == BlockedBeams && s.isBlinded(look) {
			nearest = 0
		}
	}
	hasReturn := !math.IsInf(nearest, 1)
	switch {
	case isMissed && wholeReach == 0 && (isDue || !hasReturn):
		return math.NaN()
	case hasReturn && g.assumed != NoReturns:
		return nearest
	case wholeReach > 0:
		return wholeReach
	case partReach > 0:
		return partReach
	}
	return g.tested.reading.reach()
}

// check returns what the members that answer a need say about it, given the tested scanner's
// finding. While one of them has no reading, that is Elsewhere.
func (g *group) check(n *Need, own Finding) Finding {
	g.invalid = ""
	if own == Invalid || n.look.width >= turn || g.answersAlone(n.look) {
		return own
	}
	var isCovered, isMissed bool
	members := g.members()
	for i := range members {
		s := &members[i]
		isMissed = isMissed || s.isMissed(n.look)
		if s.reading == nil || !s.reading.overlaps(n.look) {
			continue
		}
		b := s.reading.beams()
		switch b.meet(n) {
		case Invalid:
			g.invalid = s.name
			return Invalid
		case Valid:
			isCovered = true
		}
	}
	if isCovered && !isMissed {
		return Valid
	}
	return Elsewhere
}

// answering returns the member that answers for a sector in place of a scanner that faces
// elsewhere, or nil if the scanner itself has to.
func (g *group) answering(look sector, own *scanner) *scanner {
	if own.reading == nil || own.faces(look) {
		return nil
	}
	var missed *scanner
	members := g.members()
	for i := range members {
		s := &members[i]
		if s.faces(look) {
			return s
		}
		if missed == nil && s.isMissed(look) && !own.reading.overlaps(look) {
			missed = s
		}
	}
	return missed
}

// groupOf returns the group that answers a state's sector terms of a kind, or nil.
func groupOf(s *State, k Kind) *group {
	switch {
	case k == KindLaser && s.Laser != nil:
		return s.Laser.group
	case k == KindSonar && s.Sonar != nil:
		return s.Sonar.group
	}
	return nil
}

// reading returns a state's view of a kind as its device has it, without a group.
func (s *State) reading(k Kind) View {
	if g := groupOf(s, k); g != nil {
		return g.tested.reading
	}
	return s.Of(k)
}

// AnsweredFor returns the scanner that answers the need in place of one that faces wholly
// elsewhere, which is nil if it cannot be read. It reports false if there is none, or Scanners has not combined the state.
func (n *Need) AnsweredFor(s *State, device player.Addr) (*player.Device, bool) {
	g := groupOf(s, n.Kind)
	if g == nil || !n.IsScan() || n.look.width >= turn {
		return nil, false
	}
	isDevice := func(m *scanner) bool {
		return m.dev != nil && m.dev.Interf == device.Interf && m.dev.Index == device.Index
	}
	own := &g.tested
	for i := 0; !isDevice(own); i++ {
		members := g.members()
		if i == len(members) {
			return nil, false
		}
		own = &members[i]
	}
	other := g.answering(n.look, own)
	if other == nil {
		return nil, false
	}
	return other.dev, true
}

// Awaits reports whether the need's sector has no value in a state, because one of the scanners
// that Scanners has combined has no reading.
func (n *Need) Awaits(s *State) bool {
	g := groupOf(s, n.Kind)
	if g == nil || !n.IsScan() || n.look.width >= turn {
		return false
	}
	members := g.members()
	for i := range members {
		if members[i].isMissed(n.look) {
			return math.IsNaN(g.sector(n.look.from/degree, (n.look.from+n.look.width)/degree))
		}
	}
	return false
}

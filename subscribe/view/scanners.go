package view

import "slices"

// Scanners lets the sector terms of a robot with several lasers or sonars see all that are
// selected. It holds the combined views, so one serves one pair of states. The zero value is ready.
type Scanners struct {
	lasers [2]Laser // the latest and the previous
	sonars [2]Sonar
	groups [2][2]group // by kind, then likewise
}

// HasSeveralScanners reports whether the robot has, or should have, several lasers or several sonars.
func (a *Arrival) HasSeveralScanners() bool { return a.several != 0 }

// Combine replaces the lasers and sonars in copies of an arrival's states by views whose front,
// left, right, Sector and Corridor use the selected scanners. A selection that is nil, or has
// no scanner of a kind, includes all of that kind. The views are valid until the next call or reading.
// They look at the other scanners only when a term needs them, so selects must not change until then.
func (c *Scanners) Combine(a *Arrival, now, prev *State, selects func(interf, name string) bool) {
	r := a.Topics.robot
	for i, k := range [...]Kind{KindLaser, KindSonar} {
		if !(a.several & a.Have).Has(k.Set()) {
			continue
		}
		tested := r.standingScanner(now, k)
		if tested == nil || tested.isUnmounted() {
			continue
		}
		selection := r.selectionOf(k, selects)
		for age, state := range [...]*State{now, prev} {
			if age > 0 && !a.HavePrev.Has(k.Set()) {
				break
			}
			g := &c.groups[i][age]
			g.begin(roster{r, tested, age > 0, selection})
			if k == KindLaser {
				state.Laser = c.lasers[age].join(g)
			} else {
				state.Sonar = c.sonars[age].join(g)
			}
		}
	}
}

// standingScanner returns the laser or sonar whose latest reading a state has, or nil.
func (r *Robot) standingScanner(s *State, k Kind) *device {
	standing := s.Of(k)
	for _, v := range r.narrowToState(s, k) {
		if v.latest == standing {
			return v
		}
	}
	return nil
}

// join makes l the group's tested scan, with the sectors of the whole group.
func (l *Laser) join(g *group) *Laser {
	*l = *g.tested.reading.(*Laser)
	l.group = g
	l.deferred = (*Laser).deriveSectors
	return l
}

func (s *Sonar) join(g *group) *Sonar {
	*s = *g.tested.reading.(*Sonar)
	s.group = g
	return s
}

// roster says which readings belong to a group: the latest or the previous ones of the selected
// scanners of the tested one's kind.
type roster struct {
	robot      *Robot
	tested     *device
	isPrevious bool
	selects    func(interf, name string) bool // nil: all
}

func (r *roster) includes(v *device) bool { return r.selects == nil || v.isSelected(r.selects) }

func (r *roster) scannerOf(v *device) scanner {
	s := scanner{name: v.name, dev: v.dev, isDue: v.latest == nil && r.tested.previous == nil}
	reading := v.latest
	if r.isPrevious {
		reading = v.previous
		s.isDue = v.latest != nil && v.previous == nil
	}
	if reading != nil && (v == r.tested || !v.dev.Annotation.Silent) {
		s.reading = reading.(ranging)
	} else {
		s.directions = v.directions()
	}
	return s
}

// begin makes the group that of a roster.
func (g *group) begin(r roster) {
	*g = group{roster: r, gathered: g.gathered[:0], tested: r.scannerOf(r.tested), isSelected: r.includes(r.tested)}
}

// members returns the scanners of the group. Those whose direction is unknown cannot contribute.
func (g *group) members() []scanner {
	if g.isGathered {
		return g.gathered
	}
	g.isGathered = true
	r := &g.roster
	kind := r.tested.kind
	for _, v := range r.robot.byKind[kind] {
		if r.includes(v) && !v.isUnmounted() {
			g.gathered = append(g.gathered, r.scannerOf(v))
		}
	}
	for _, d := range r.robot.unready {
		if d.Kind == kind.String() && (r.selects == nil || isSelected(r.selects, d.Interface, d.Name, kind)) {
			g.gathered = append(g.gathered, scanner{name: d.Name, directions: d.Directions})
		}
	}
	return g.gathered
}

// anyScanner reports whether a test holds for one of the robot's scanners of a kind, including
// those that it cannot read.
func (r *Robot) anyScanner(k Kind, test func(interf, name string) bool) bool {
	return slices.ContainsFunc(r.byKind[k], func(v *device) bool { return test(v.interf, v.name) }) ||
		slices.ContainsFunc(r.unready, func(d Source) bool { return d.Kind == k.String() && test(d.Interface, d.Name) })
}

// selectionOf returns selects, or nil if it has no scanner of a kind.
func (r *Robot) selectionOf(k Kind, selects func(interf, name string) bool) func(interf, name string) bool {
	if selects == nil || !r.anyScanner(k, func(interf, name string) bool { return isSelected(selects, interf, name, k) }) {
		return nil
	}
	return selects
}

// CombinesAlike reports whether Scanners.Combine has the same result for two selections.
func (r *Robot) CombinesAlike(first, second func(interf, name string) bool) bool {
	for _, k := range [...]Kind{KindLaser, KindSonar} {
		x := r.selectionOf(k, first)
		y := r.selectionOf(k, second)
		differs := func(interf, name string) bool {
			return (x == nil || isSelected(x, interf, name, k)) != (y == nil || isSelected(y, interf, name, k))
		}
		if r.anyScanner(k, differs) {
			return false
		}
	}
	return true
}

package view

import (
	"slices"
	"strings"

	"callboard/player"
)

// findUnready lists the devices that the robot has but cannot read, and notes the kinds for
// which one reading does not describe the whole robot.
func (r *Robot) findUnready() {
	r.unready = nil
	r.several = 0
	type listing struct {
		name, interf string
		kind         Kind
	}
	listed := map[listing]bool{}
	add := func(v *device, k Kind) {
		source := Source{Interface: v.interf, Name: v.name, Kind: k.String(), Unready: true, Secondary: k == KindPosition && r.Positions() > 0}
		if key := (listing{v.name, v.interf, k}); !listed[key] {
			listed[key] = true
			r.unready = append(r.unready, source)
			r.several |= k.Set()
		}
	}
	for _, v := range r.unreadable() {
		kind, usable, why := v.role(&r.mirrors)
		switch {
		case v.dev.Interf == player.InterfaceRanger && v.geom == nil: // it may be either
			if !r.mirrors.hides(v.name, KindLaser) {
				add(v, KindLaser)
			}
			if !r.mirrors.hides(v.name, KindSonar) {
				add(v, KindSonar)
			}
		case usable, why == NoConfig, v.dev.Interf == player.InterfaceSonar:
			add(v, kind)
		}
	}
	r.addMissing()
	for k, list := range r.byKind {
		if len(list) > 1 && Kind(k) != KindTopic {
			r.several |= Kind(k).Set()
		}
	}
}

// unreadable returns the devices that give no readings, including those that are not open.
func (r *Robot) unreadable() (all []*device) {
	for _, v := range r.sorted {
		if !v.usable && !v.isWithdrawn() {
			all = append(all, v)
		}
		for name := range strings.FieldsSeq(v.dev.Annotation.Unopened) {
			prefix, _, _ := strings.Cut(name, ":")
			interf, known := player.ParseInterface(prefix)
			if known && !slices.ContainsFunc(r.sorted, func(open *device) bool { return open.name == name }) {
				all = append(all, &device{dev: &player.Device{Addr: player.Addr{Interf: interf}}, interf: prefix, name: name})
			}
		}
	}
	return all
}

// Several returns the kinds of which the robot has several devices, or one that it cannot read.
func (r *Robot) Several() Kinds { return r.several }

// Substitute makes the latest readings of a device those of their kind in an arrival. If the
// device has none, the arrival then lacks that kind.
func (r *Robot) Substitute(a *Arrival, k Kind, name string) {
	var latest, previous View
	for _, v := range r.narrowToName(k, name) {
		if v.name != name {
			continue
		}
		latest = v.latest
		previous = v.previous
		if k == a.Kind {
			a.Device = v.dev
			a.Interface = v.interf
		}
	}
	a.Have = a.Now.replace(k, latest, a.Have)
	a.HavePrev = a.Prev.replace(k, previous, a.HavePrev)
}

// replace sets the view of a kind, which may be nil, and returns have updated.
func (s *State) replace(k Kind, v View, have Kinds) Kinds {
	switch {
	case k == KindPosition:
		return s.setPosition(v, have)
	case v == nil:
		return have &^ k.Set()
	}
	s.set(k, v)
	return have | k.Set()
}

// NameOf returns the name of the device whose latest reading is a state's view of a kind. After
// Need.Check has found another scanner of a combined view invalid, it returns that one's.
func (r *Robot) NameOf(s *State, k Kind) string {
	if g := groupOf(s, k); g != nil && g.invalid != "" {
		return g.invalid
	}
	for _, v := range r.narrowToState(s, k) {
		if v.latest != nil && v.latest == s.reading(k) {
			return v.name
		}
	}
	return k.String()
}

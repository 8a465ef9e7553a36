package view

import (
	"slices"

	"callboard/player/input"
)

// A real robot that returns without one of its sensors may have lost it. The sensor therefore
// stays in its Sight. A simulator may have loaded another world instead.

// Succeed takes over what another Robot, which is down, remembers of earlier connections.
func (r *Robot) Succeed(ended *Robot) {
	r.missing = ended.missing
	r.inputs = ended.inputs
}

// noteMissing remembers the sensors of a connection that ends.
func (r *Robot) noteMissing() {
	if r.inputs.Server != input.RealServer {
		r.missing = nil
		return
	}
	for _, v := range r.sorted {
		isSensor := (v.usable || v.latest != nil) && v.kind != KindTopic && !v.dev.Annotation.Published
		isSecondary := v.kind == KindPosition && v.usable && v != r.byKind[KindPosition][r.base]
		if !isSensor || isSecondary {
			continue
		}
		r.remember(Source{Interface: v.interf, Name: v.name, Kind: v.kind.String(), Directions: v.directions()})
	}
	for _, source := range r.unready {
		if !source.Secondary && !source.Missing {
			r.remember(source)
		}
	}
}

func (r *Robot) remember(sensor Source) {
	sensor.Unready = true
	sensor.Missing = true
	r.missing = slices.DeleteFunc(r.missing, func(s Source) bool { return s.Name == sensor.Name })
	r.missing = append(r.missing, sensor)
}

// addMissing lists the remembered sensors that the present connection lacks among the unready ones.
func (r *Robot) addMissing() {
	if len(r.sorted) == 0 {
		return
	}
	for _, source := range r.missing {
		isOpen := slices.ContainsFunc(r.sorted, func(v *device) bool { return v.name == source.Name })
		isListed := slices.ContainsFunc(r.unready, func(s Source) bool { return s.Name == source.Name })
		if isOpen || isListed {
			continue
		}
		kind, _ := KindNamed(source.Kind)
		r.unready = append(r.unready, source)
		r.several |= kind.Set()
	}
}

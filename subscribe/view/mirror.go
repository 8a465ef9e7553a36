package view

import (
	"fmt"
	"slices"
	"strings"

	"callboard/player"
)

// mirror is a ranger that a laser or sonar stands for.
type mirror struct {
	ranger string
	kind   Kind
}

// mirrors says which of a robot's rangers stand aside.
type mirrors struct {
	list    []mirror
	warning string // about a device whose ranger cannot be told
}

func (m *mirrors) hides(ranger string, k Kind) bool {
	return slices.Contains(m.list, mirror{ranger, k})
}

// rangeSources returns the devices of a robot that decide what a converter repeats: the rangers,
// the devices that name unopened ones, and one that is simulated.
func rangeSources(robot []*player.Device) (sources []*player.Device) {
	simulated := slices.IndexFunc(robot, (*player.Device).Simulated)
	for i, d := range robot {
		if d.Interf == player.InterfaceRanger || d.Annotation.Unopened != "" || i == simulated {
			sources = append(sources, d)
		}
	}
	return sources
}

func findMirrors(devices []*device) (m mirrors) {
	robot := make([]*player.Device, len(devices))
	for i, v := range devices {
		robot[i] = new(*v.dev)
		robot[i].Geometry = v.geom
	}
	sources := rangeSources(robot)
	var ambiguous *player.Device
	var candidates []*player.Device // of ambiguous
	for _, d := range robot {
		kind := KindLaser
		if d.Interf == player.InterfaceSonar {
			kind = KindSonar
		}
		rangers := d.Mirrored(sources)
		isSettled := !slices.ContainsFunc(rangers, func(ranger *player.Device) bool { return ranger.Geometry == nil })
		switch {
		case len(rangers) == 1:
			m.list = append(m.list, mirror{rangers[0].Addr.String(), kind})
		case len(rangers) > 1 && isSettled:
			ambiguous = d
			candidates = rangers
		}
	}
	if ambiguous != nil {
		m.warning = ambiguityWarning(ambiguous, candidates)
	}
	return m
}

func ambiguityWarning(d *player.Device, rangers []*player.Device) string {
	var names []string
	for _, ranger := range rangers {
		names = append(names, ranger.Addr.String())
	}
	return fmt.Sprintf("%s may mirror %s; conditions see each of them that is open, so one scan can count twice, also in a wrong direction; to avoid that, open only the rangers with `devices` in the [[player]]",
		d.Addr.String(), strings.Join(names, " or "))
}

// MirrorWarning describes a laser or sonar that may mirror any of several rangers. It returns ""
// if there is none.
func (r *Robot) MirrorWarning() string { return r.mirrors.warning }

// isSelected reports whether a selection includes a device. A ranger also has the name of its kind.
func isSelected(selects func(interf, name string) bool, interf, name string, k Kind) bool {
	return selects(interf, name) || scanKinds.Has(k.Set()) && selects(k.String(), name)
}

func (v *device) isSelected(selects func(interf, name string) bool) bool {
	return isSelected(selects, v.interf, v.name, v.kind)
}

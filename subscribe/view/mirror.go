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

func findMirrors(devices []*device) (m mirrors) {
	robot := make([]*player.Device, len(devices))
	for i, v := range devices {
		robot[i] = new(*v.dev)
		robot[i].Geometry = v.geom
	}
	for _, d := range robot {
		kind := KindLaser
		if d.Interf == player.InterfaceSonar {
			kind = KindSonar
		}
		var names []string
		isSettled := true
		for _, ranger := range d.Mirrored(robot) {
			names = append(names, ranger.Addr.String())
			isSettled = isSettled && ranger.Geometry != nil
		}
		switch {
		case len(names) == 1:
			m.list = append(m.list, mirror{names[0], kind})
		case len(names) > 1 && isSettled:
			m.warning = fmt.Sprintf("%s may mirror %s; conditions see each of them that is open, so one scan can count twice, also in a wrong direction; to avoid that, open only the rangers with `devices` in the [[player]]",
				d.Addr.String(), strings.Join(names, " or "))
		}
	}
	return m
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

package simdriver

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"callboard/internal/problem"
	"callboard/player"
	"callboard/player/playercfg"
	"callboard/sim/internal/nav"
	"callboard/sim/worldfile"
)

// standIn is a section of one of Player's own drivers, as the simulator runs it. It does not
// change after planning, so simulations may share it.
type standIn struct {
	name     string
	base     *worldfile.Model // what its devices show; nil for a map
	alwaysOn bool
	services map[player.Interface]service // nil: those of Stage

	input, output Device             // of a guide: its pose, and what it commands
	scanners      []*worldfile.Model // of an avoider
	avoider       nav.AvoiderConfig
	planner       nav.PlannerConfig
	tolerance     nav.Tolerance
	image         *nav.Map         // of mapfile
	grid          func() *nav.Grid // of image, or of a planner's map; made on first use
}

// kind is a driver that the simulator stands in for.
type kind struct {
	provides []player.Interface
	plan     func(*planner, *options, *standIn) error
	differs  string // from the real driver; "": in nothing that a client can see
}

const (
	avoiderDiffers = "one avoider after VFH+ serves vfh, nd and snd, so paths and timing differ from Player's; " +
		"a velocity ends its goal, and it gives up after 60 s without progress"
	truthDiffers = "it reports the true pose in the world's frame, with no uncertainty, and ignores a pose that a client sets"
)

var kinds = map[string]kind{
	"rangertolaser": {[]player.Interface{player.InterfaceLaser}, converter(player.InterfaceRanger), ""},
	"lasertoranger": {[]player.Interface{player.InterfaceRanger}, converter(player.InterfaceLaser), ""},
	"mapfile":       {[]player.Interface{player.InterfaceMap}, (*planner).mapfile, ""},
	"vfh":           {[]player.Interface{player.InterfacePosition2D, player.InterfacePlanner}, (*planner).avoider, avoiderDiffers},
	"nd":            {[]player.Interface{player.InterfacePosition2D}, (*planner).avoider, avoiderDiffers},
	"snd":           {[]player.Interface{player.InterfacePosition2D}, (*planner).avoider, avoiderDiffers},
	"wavefront": {[]player.Interface{player.InterfacePlanner}, (*planner).wavefront,
		"its waypoints differ from Player's; it also plans around obstacles that its avoider sees, and stops the robot if a goal has no path"},
	"fakelocalize": {[]player.Interface{player.InterfaceLocalize, player.InterfacePosition2D}, (*planner).fakelocalize, ""},
	"amcl": {[]player.Interface{player.InterfaceLocalize, player.InterfacePosition2D}, (*planner).amcl,
		"no particle filter runs, and neither map nor scans are used; " + truthDiffers},
}

// others plans the drivers other than stage, each after those that it requires.
func (p *planner) others() {
	providers := map[shown]*playercfg.Driver{}
	for _, d := range p.file.Drivers {
		for _, a := range d.Provides {
			providers[shownAt(a)] = d
		}
	}
	visited := map[*playercfg.Driver]bool{}
	var visit func(*playercfg.Driver)
	visit = func(d *playercfg.Driver) {
		if d == nil || d.Name == driverName || visited[d] {
			return
		}
		visited[d] = true
		for _, a := range d.Requires {
			visit(providers[shownAt(a)])
		}
		p.other(d)
	}
	for _, d := range p.file.Drivers {
		visit(d)
	}
}

func shownAt(a playercfg.Address) shown {
	code, _ := a.Code()
	return shown{a.Port, code, a.Index}
}

// other plans one section. Whatever keeps it from running is a warning.
func (p *planner) other(d *playercfg.Driver) {
	k, known := kinds[d.Name]
	if !known {
		p.unserved(d, "")
		return
	}
	o, s := newOptions(p.file, d, &p.List), &standIn{name: d.Name, alwaysOn: d.AlwaysOn}
	err := k.plan(p, o, s)
	if err == nil && o.invalid {
		err = errors.New("an option is invalid")
	}
	if err != nil {
		p.unserved(d, ": "+err.Error())
		return
	}
	if k.differs != "" && !p.explained[d.Name] {
		p.explained[d.Name] = true
		p.Warnf(d.Pos, "driver %q is a stand-in: %s", d.Name, k.differs)
	}
	o.warnUnused()
	for _, a := range d.Provides {
		switch code, _ := a.Code(); {
		case !slices.Contains(k.provides, code):
			p.Warnf(a.Pos, "%s is not served: %s does not provide that interface", a, d.Name)
		case a.Key == "offline":
			p.Warnf(a.Pos, "%s is not served: the simulator has no offline planner", a)
		default:
			p.add(a, Device{Interf: code, Index: a.Index, Model: s.base, Driver: d.Name, standIn: s})
		}
	}
}

func (p *planner) unserved(d *playercfg.Driver, why string) {
	what := make([]string, len(d.Provides))
	for i, a := range d.Provides {
		what[i] = a.String()
	}
	if len(what) > 0 {
		why += "; not served: " + problem.Cut(strings.Join(what, " "), 60)
	}
	p.Warnf(d.Pos, "driver %q does not run here%s", problem.Short(d.Name), why)
}

// required returns the device of an interface that a driver requires under a key, or else without one.
func (p *planner) required(o *options, interf player.Interface, key string) (Device, error) {
	for _, want := range []string{key, ""} {
		for _, a := range o.Requires {
			if shownAt(a).interf == interf && (a.Key == want || key == "") {
				return p.served(a)
			}
		}
	}
	if key != "" {
		key += ":::"
	}
	return Device{}, fmt.Errorf("expected %s%s:INDEX in requires", key, interf)
}

func (p *planner) served(a playercfg.Address) (Device, error) {
	d, ok := p.shown[shownAt(a)]
	switch {
	case !a.Local():
		return Device{}, fmt.Errorf("it requires %s of another host", a)
	case !ok:
		return Device{}, fmt.Errorf("it requires %s on port %d, which is not served", a, a.Port)
	}
	return d, nil
}

// converter plans a driver that shows a scanner through another interface.
func converter(from player.Interface) func(*planner, *options, *standIn) error {
	return func(p *planner, o *options, s *standIn) error {
		d, err := p.required(o, from, "")
		s.base = d.Model
		return err
	}
}

package rewrite

import (
	"fmt"
	"slices"
	"strings"

	"callboard/internal/lexer"
	"callboard/internal/problem"
	"callboard/player/playercfg"
	"callboard/sim/worldfile"
)

// Team returns the files of a configuration and its world, with at most size of the world's robots, and
// with copies of the first under their own names. A copy gets the first robot's drivers, on new ports.
func Team(open worldfile.Open, cfg *playercfg.File, w *worldfile.World, size int, copies []*worldfile.Model) (worldfile.Open, error) {
	robots := robotsIn(w.Models)
	if len(robots) == 0 {
		return open, nil
	}
	kept := robots[:min(size, len(robots))]
	f := newFiles(open)
	if len(copies) > 0 {
		return f.Open, f.addCopies(cfg, w, robots[0], copies)
	}
	return f.Open, f.removeRobots(cfg, kept, robots[len(kept):])
}

// robotsIn returns the position models that are not part of another.
func robotsIn(models []*worldfile.Model) (robots []*worldfile.Model) {
	for _, m := range models {
		if m.Position != nil {
			robots = append(robots, m)
		} else {
			robots = append(robots, robotsIn(m.Children)...)
		}
	}
	return robots
}

func (f *files) removeRobots(cfg *playercfg.File, kept, removed []*worldfile.Model) error {
	models := map[problem.Place]edit{}
	for _, m := range removed {
		models[m.Pos] = remove
	}
	for _, m := range kept {
		if models[m.Pos] != nil {
			return errSharedText(m)
		}
	}
	gone := devicesOf(cfg, removed)
	remaining := devicesOf(cfg, kept)
	drivers := map[problem.Place]edit{}
	for _, d := range cfg.Drivers {
		used := slices.Concat(d.Provides, d.Requires)
		if !slices.ContainsFunc(used, gone.has) {
			continue
		}
		if d.Len("worldfile") > 0 || slices.ContainsFunc(used, remaining.has) {
			return fmt.Errorf("%s: --team removes a robot of this driver, which also serves the world or another robot; expected a driver for each", d.Pos)
		}
		drivers[d.Pos] = remove
	}
	if err := f.editSections(lexer.Stage, models); err != nil {
		return err
	}
	return f.editSections(lexer.Player, drivers)
}

func (f *files) addCopies(cfg *playercfg.File, w *worldfile.World, first *worldfile.Model, copies []*worldfile.Model) error {
	if first.Parent != nil || hasAbsolutePart(first) {
		return fmt.Errorf(`%s: --team cannot copy %s in a Player configuration; expected a first robot at the top level, without a part whose name starts with "/"`, first.Pos, first.Name)
	}
	var text string
	read := func(section string) string {
		text = section
		return section
	}
	if err := f.editSections(lexer.Stage, map[problem.Place]edit{first.Pos: read}); err != nil {
		return err
	}
	copier := newDriverCopier(cfg, first)
	var models, drivers []string
	for _, m := range copies {
		models = append(models, addProperties(`name "`+m.Name+`"`)(text))
		drivers = append(drivers, copier.copyFor(m.Name)...)
	}
	if err := f.appendLines(w.File, models); err != nil {
		return err
	}
	return f.appendLines(cfg.Name, drivers)
}

// hasAbsolutePart reports whether a part of a model would have the same name in its copy.
func hasAbsolutePart(m *worldfile.Model) bool {
	return slices.ContainsFunc(m.Children, func(part *worldfile.Model) bool {
		return !strings.HasPrefix(part.Name, m.Name+".") || hasAbsolutePart(part)
	})
}

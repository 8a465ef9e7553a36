package experiment

import (
	"fmt"
	"strconv"
	"strings"

	"callboard/cmd/callboard/internal/experiments/rewrite"
	"callboard/player/playercfg"
	"callboard/sim/worldfile"
)

// TeamFiles returns the files of a Player configuration and its world w, for a number of robots.
// The caller must give team to the world that it loads from them.
func TeamFiles(open worldfile.Open, cfg *playercfg.File, w *worldfile.World, size int) (_ worldfile.Open, team *worldfile.Team, err error) {
	wanted, copies := withTeam(w, size)
	open, err = rewrite.Team(open, cfg, w, size, wanted.Models[len(wanted.Models)-copies:])
	return open, &worldfile.Team{Copies: copies}, err
}

// withTeam returns a world that has the first robots of w, followed by copies of the first if
// those are too few. The copies stand where it does. A size of 0, or a world from TeamFiles, returns w.
func withTeam(w *worldfile.World, size int) (_ *worldfile.World, copies int) {
	if w.Team != nil {
		return w, w.Team.Copies
	}
	if size == 0 {
		return w, 0
	}
	picker := teamPicker{size: size}
	team := *w
	team.Models = picker.keep(w.Models, nil)
	if len(picker.robots) == 0 {
		return w, 0
	}
	taken := map[string]bool{}
	for _, m := range team.All() {
		taken[m.Name] = true
		taken[m.Auto] = true
	}
	first := picker.robots[0]
	stem := strings.TrimRight(first.Name, "0123456789")
	number := len(picker.robots)
	for range size - len(picker.robots) {
		for taken[stem+strconv.Itoa(number)] || taken[automaticName(number)] {
			number++
		}
		robot := copyModel(first, nil, first.Name, stem+strconv.Itoa(number))
		robot.Auto = automaticName(number)
		robot.Pose = first.Global()
		team.Models = append(team.Models, robot)
		number++
	}
	return &team, size - len(picker.robots)
}

func automaticName(robot int) string { return fmt.Sprint("position:", robot) }

// teamPicker copies the models of a world, without the robots that exceed a team's size.
type teamPicker struct {
	size   int
	robots []*worldfile.Model
}

func (p *teamPicker) keep(models []*worldfile.Model, parent *worldfile.Model) (kept []*worldfile.Model) {
	for _, m := range models {
		switch {
		case m.Position == nil:
			fixture := *m
			fixture.Parent = parent
			fixture.Children = p.keep(m.Children, &fixture)
			kept = append(kept, &fixture)
		case len(p.robots) < p.size:
			robot := copyModel(m, parent, m.Name, m.Name)
			p.robots = append(p.robots, robot)
			kept = append(kept, robot)
		}
	}
	return kept
}

// copyModel copies a model and its children, and replaces the name of their robot in theirs.
func copyModel(m, parent *worldfile.Model, oldRobot, newRobot string) *worldfile.Model {
	rename := func(name string) string {
		if name == oldRobot || strings.HasPrefix(name, oldRobot+".") {
			return newRobot + name[len(oldRobot):]
		}
		if newRobot != oldRobot { // a part with an absolute name
			return newRobot + "." + name
		}
		return name
	}
	copied := *m
	copied.Name = rename(m.Name)
	copied.Auto = rename(m.Auto)
	copied.Parent = parent
	copied.Children = nil
	for _, child := range m.Children {
		copied.Children = append(copied.Children, copyModel(child, &copied, oldRobot, newRobot))
	}
	return &copied
}

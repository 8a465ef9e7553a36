package check

import (
	"fmt"
	"strings"

	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/internal/safefile"
	"callboard/player/playercfg"
	"callboard/sim/simdriver"
)

// playerConfiguration checks a Player configuration, and that its world has
// the models that it names.
func (k *Checker) playerConfiguration(name string) {
	f, problems := playercfg.Load(playercfg.Config{Open: k.Open, Name: name})
	k.report(problems...)
	if f == nil {
		return
	}
	before := k.errors
	k.models(f)
	if k.errors > before {
		return
	}
	k.note(name, "%s, %s", phrase.Plural(len(f.Drivers), "driver"), phrase.Plural(len(f.Robots()), "robot"))
	for i, r := range f.Robots() {
		if i == maxListed {
			k.more(name, "and %s", phrase.Plural(len(f.Robots())-i, "more robot"))
			break
		}
		devices := make([]string, len(r.Devices))
		for i, d := range r.Devices {
			devices[i] = r.Alias(d).String()
			if d.Port != r.Port {
				devices[i] += fmt.Sprintf(" (%d:%s)", d.Port, d)
			}
		}
		k.more(name, "%s on port %d: %s", r.Name, r.Port, strings.Join(devices, " "))
	}
}

// maxListed is the number of robots or devices that a summary lists.
const maxListed = 20

// models checks that the world has the models and devices that the drivers name.
func (k *Checker) models(f *playercfg.File) {
	file, pos, ok := f.Worldfile()
	if !ok {
		return
	}
	if _, err := safefile.Stat(file); err != nil {
		k.report(problem.Problem{Place: pos, Message: scenario.NoWorldfile(file, err)})
		return
	}
	w, problems := scenario.LoadWorld(k.Open, file)
	if w == nil {
		k.report(problem.Problem{Place: pos, Message: fmt.Sprintf("the worldfile has errors, starting with %v; expected a world that loads", problems.First())})
		return
	}
	k.report(problems...)
	_, planned := simdriver.NewPlan(f, w)
	k.report(planned...)
	k.warnOfStageCrashes(w)
	k.warnOfStarts(w)
	k.odometry(f.Name, w)
}

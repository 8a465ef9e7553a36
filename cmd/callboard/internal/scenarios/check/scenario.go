package check

import (
	"cmp"
	"fmt"
	"strings"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/problem"
	"callboard/internal/sorting"
)

// Scenario resolves the scenario for conditions from any number of configuration files,
// and the recordings and bundled worlds among files. It reports where they disagree;
// problems within one file are left to File.
func (k *Checker) Scenario(configFiles []string, files []string) (*scenario.Scenario, error) {
	in := scenario.Inputs{ConfigFiles: configFiles, Cache: k.cache()}
	for _, name := range files {
		switch bundle, isBundled := bundled.Find(name); {
		case !isBundled:
			if f := withScenario(name); f != nil {
				defer f.Close()
				in.Recordings = append(in.Recordings, scenario.Recording{File: f})
			}
		case len(bundle.Zones) == 0:
		case in.World == "" || in.World == name:
			in.World = name
		default:
			k.report(problem.Problem{Place: problem.Place{File: name}, Warning: true, Message: "conditions use the zones of " + in.World + " instead; check one world at a time"})
		}
	}
	s, err := scenario.Resolve(in)
	if err != nil {
		return nil, err
	}
	for _, w := range s.Warnings {
		if w.File == "" {
			k.report(w)
		}
	}
	return s, nil
}

// withScenario opens a file if it is a recording with a valid scenario, or returns nil.
func withScenario(name string) *recording.File {
	if recording.IsBag(name) {
		return nil
	}
	f, err := bags.Open(name)
	if err != nil {
		return nil
	}
	if f.Recognized() {
		w, _ := f.World()
		if stored, _ := scenario.Read(name, w); stored != nil {
			return f
		}
	}
	f.Close()
	return nil
}

// storedScenario checks and lists the scenario of a recording.
func (k *Checker) storedScenario(name string, w *recording.World) {
	s, problems := scenario.Read(name, w)
	if s != nil {
		var parts []string
		add := func(set bool, format string, value any) {
			if set {
				parts = append(parts, fmt.Sprintf(format, value))
			}
		}
		add(len(s.Zones) > 0, "zones %s", someKeys(s.Zones))
		add(len(s.Robots) > 0, "settings of %s", someKeys(s.Robots))
		add(s.ConditionLength != 0, "limits.condition_length = %d", s.ConditionLength)
		add(s.Memory != 0, "limits.memory = %d", s.Memory)
		add(s.Proximity.Tick != 0, "proximity.tick = %v", s.Proximity.Tick)
		add(s.Proximity.Stale != 0, "proximity.stale = %v", s.Proximity.Stale)
		add(s.Proximity.Lateness != 0, "proximity.lateness = %v", s.Proximity.Lateness)
		add(s.Proximity.Clock != "", "proximity.clock = %q", s.Proximity.Clock)
		k.more(name, "with its scenario: %s", cmp.Or(strings.Join(parts, "; "), "the defaults"))
	}
	k.report(problems...)
}

// someKeys lists the first maxListed keys of a map in order.
func someKeys[V any](m map[string]V) string {
	keys := sorting.Keys(m)
	if len(keys) > maxListed {
		keys = append(keys[:maxListed], fmt.Sprintf("and %d more", len(m)-maxListed))
	}
	return strings.Join(keys, ", ")
}

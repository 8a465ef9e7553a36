package scenario

import (
	"context"
	"maps"
	"slices"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/internal/sorting"
)

// maxTableWarnings is how many unused [robot.NAME] tables get a warning of their own.
const maxTableWarnings = 10

// UnusedTables returns the sorted names of the [robot.NAME] tables that match none of the robots.
// It omits published robots, which may appear at any time.
func UnusedTables(c *config.Config, robots []string) []string {
	unused := maps.Clone(c.Robots)
	maps.DeleteFunc(unused, func(_ string, r config.Robot) bool { return r.Published })
	for _, name := range robots {
		delete(unused, name)
	}
	return sorting.Keys(unused)
}

// UnusedTableText describes a [robot.NAME] table that matches no robot of a source, such as "this world".
func UnusedTableText(name, source string) string {
	return "[robot." + name + "] of the configuration matches no robot of " + source
}

// UnusedTableWarnings warns of the [robot.NAME] tables that apply neither to a robot of the recordings
// nor to one of otherRobots. It reads a recording to the end only if the beginnings leave a table unused.
func UnusedTableWarnings(ctx context.Context, c *config.Config, recordings []Recording, otherRobots []string) (warnings problem.List) {
	unused := UnusedTables(c, otherRobots)
	if len(unused) == 0 || len(recordings) == 0 {
		return nil
	}
	var robots []string
	for _, readsAll := range []bool{false, true} {
		robots = slices.Clone(otherRobots)
		var recordedNames []string // whose tables apply to a renamed robot; see Scenario.Robot
		for _, r := range recordings {
			names, err := r.robotNames(ctx, readsAll)
			if err != nil {
				return nil // the command reports the error when it reads the file
			}
			for _, recorded := range names {
				name := recorded
				if r.Name != nil {
					name = r.Name(recorded)
				}
				robots = append(robots, name)
				if _, hasOwnTable := c.Robots[name]; !hasOwnTable {
					recordedNames = append(recordedNames, recorded)
				}
			}
		}
		unused = UnusedTables(c, slices.Concat(robots, recordedNames))
		if len(unused) == 0 {
			return nil
		}
	}
	if len(robots) == 0 {
		return nil // the command reports that the recordings are empty
	}
	source := "this recording"
	if len(recordings) > 1 {
		source = "these recordings"
	}
	known := phrase.List(robots)
	for _, name := range unused[:min(len(unused), maxTableWarnings)] {
		warnings.Warnf(problem.Place{}, "%s; the robots are %s", UnusedTableText(name, source), known)
	}
	if more := len(unused) - maxTableWarnings; more > 0 {
		warnings.Warnf(problem.Place{}, "the same applies to %s of the configuration", phrase.Plural(more, "more [robot.NAME] table"))
	}
	return warnings
}

// robotNames returns the recorded names of the robots, possibly with duplicates. Unless
// readsAll is set, it may omit robots that appear late.
func (r Recording) robotNames(ctx context.Context, readsAll bool) (names []string, err error) {
	switch {
	case r.Robots != nil:
		return namesOf(r.Robots), nil
	case readsAll:
		survey, err := r.File.Survey(ctx, nil)
		if err != nil {
			return nil, err
		}
		return namesOf(survey.Robots), nil
	}
	devices, err := r.File.Begins()
	for _, d := range devices {
		names = append(names, d.Robot)
	}
	return names, err
}

func namesOf(robots []recording.Robot) (names []string) {
	for _, robot := range robots {
		names = append(names, robot.Name)
	}
	return names
}

package recordingcmd

import (
	"maps"
	"slices"

	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/internal/phrase"
	"callboard/internal/sorting"
	"callboard/subscribe"
)

// judgedPart is the result of the robots that share a verdict: those of a run, or with --per-world,
// those of one world.
type judgedPart struct {
	*search.Result
	world      string         // "" without --per-world
	parameters map[string]any // of the world
}

// judgedParts divides the result of the current run.
func (q *querier) judgedParts(whole *search.Result) (parts []judgedPart) {
	if !q.perWorld {
		return []judgedPart{{Result: whole}}
	}
	tallies := map[string]query.Tally{}
	for _, tally := range whole.Robots {
		tallies[tally.Robot] = tally
	}
	verdicts := whole.Worlds
	for _, world := range sorting.SortedFunc(maps.Keys(verdicts), phrase.Compare) {
		result := *whole
		result.Verdict = verdicts[world]
		result.Robots = nil
		for _, robot := range result.Verdict.Robots {
			result.Robots = append(result.Robots, tallies[robot.Name])
		}
		if !slices.ContainsFunc(result.Robots, func(t query.Tally) bool { return q.query.WantsRobot(t.Robot) }) {
			continue
		}
		if world == "" {
			q.warn("the recording names no world for " + phrase.Plural(len(result.Robots), "robot") + "; --per-world treats that as one world")
		}
		parts = append(parts, judgedPart{Result: &result, world: world, parameters: q.parametersOf(world)})
	}
	if parts == nil { // its verdict says that no robot is selected
		return []judgedPart{{Result: whole}}
	}
	return parts
}

// onlyWorld returns the world that all the robots are in, or "".
func onlyWorld(robots []judge.RobotVerdict) string {
	if len(robots) == 0 || slices.ContainsFunc(robots, func(r judge.RobotVerdict) bool { return r.World != robots[0].World }) {
		return ""
	}
	return robots[0].World
}

// addConcurrentWorlds takes the segments of a run.
func (q *querier) addConcurrentWorlds(segments []runs.Run) {
	if q.concurrentWorlds == nil {
		q.concurrentWorlds = map[string]bool{}
	}
	for _, segment := range segments {
		for world := range segment.Spans {
			q.concurrentWorlds[world] = q.concurrentWorlds[world] || len(segment.Spans) > 1
		}
	}
}

// hasSeveralWorlds reports whether the rows of a trial with these robots must tell worlds apart.
// A trial that only one of several worlds has is named like the other trials.
func (q *querier) hasSeveralWorlds(robots []judge.RobotVerdict) bool {
	world := onlyWorld(robots)
	if world == "" {
		return true
	}
	if !q.concurrentWorlds[world] {
		return false
	}
	return q.perWorld || q.measures.perRobot || !q.selectsRobotOutside(world)
}

// selectsRobotOutside reports whether the query selects a robot of another world, in any trial.
func (q *querier) selectsRobotOutside(world string) bool {
	for _, source := range q.files {
		for _, robot := range source.File.KnownIndex().Of(source.File).Robots {
			name := robot.Name
			if source.Name != nil {
				name = source.Name(name)
			}
			if robot.World != world && subscribe.MatchesAny(q.robots, name) {
				return true
			}
		}
	}
	return false
}

package recordingcmd

import (
	"context"
	"slices"

	"callboard/bridge/config"
	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/recordings/viewer"
	"callboard/internal/safetext"
)

// ShownRules returns rules as the broker of view runs them: they send no commands and write no clips.
func ShownRules(rules []config.Rule) []config.Rule {
	rules = slices.Clone(rules)
	for i := range rules {
		rules[i].Passive = true
		rules[i].Record = nil
	}
	return rules
}

// replayedRobots returns the robots of recordings, under their new names.
func replayedRobots(sources []replay.Source) (names []string) {
	for _, s := range sources {
		for _, r := range s.Survey.Robots {
			names = append(names, s.RobotName(r.Name))
		}
	}
	return names
}

// printOutcomes judges each trial of the recording by the rules, and prints the outcomes on stderr.
func printOutcomes(ctx context.Context, env *cmdutil.Env, page *viewer.Viewer) {
	verdicts, err := page.Judge(ctx)
	if ctx.Err() != nil {
		return
	}
	if env.ClearLine(); err != nil {
		env.Say(env.Stderr, "warning: the rules could not be judged: %v", err)
	}
	hasTrials := slices.ContainsFunc(verdicts, func(v viewer.TrialVerdict) bool { return v.Run.Trial != 1 })
	hasFiles := slices.ContainsFunc(verdicts, func(v viewer.TrialVerdict) bool { return v.Run.Name() != verdicts[0].Run.Name() })
	var segments []runs.Run
	for _, verdict := range verdicts {
		segments = append(segments, verdict.Run)
	}
	for _, verdict := range verdicts {
		noteNoTrial(env, "note: ", verdict.Run, segments)
		q := &querier{searchedRun: searchedRun{current: verdict.Run}, hasTrials: hasTrials, several: hasFiles, apart: hasFiles}
		for i := range verdict.Rules {
			r := &verdict.Rules[i]
			for _, row := range q.ruleRows(r) {
				env.Say(env.Stderr, "%s", safetext.Line(row.line(r.Coverage)))
			}
		}
	}
}

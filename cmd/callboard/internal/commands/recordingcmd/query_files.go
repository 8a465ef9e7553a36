package recordingcmd

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"sync/atomic"
	"time"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/scenarios/check"
	"callboard/cmd/callboard/internal/scenarios/scenario"
)

// open opens the files, and divides them into runs.
func (q *querier) open(ctx context.Context, args []string) ([]runs.Run, error) {
	var names []string
	byName := map[string][]*recording.File{}
	for _, arg := range args {
		name, path := namedFile(arg)
		if name == "" && hasFile(byName[""], path) {
			return nil, cmdutil.Usagef("%s is given twice: its readings would count twice; use NAME=FILE to load it as another robot", path)
		}
		f, err := bags.Open(path)
		if err != nil {
			return nil, fileError(path, err)
		}
		f.Until(ctx)
		q.bags.Apply(f, name)
		q.files = append(q.files, scenario.Recording{File: f})
		names, byName[name] = append(names, name), append(byName[name], f)
	}
	for _, files := range byName {
		recording.JoinParts(files...)
	}
	if !q.perFile { // separate trials must not share their mounts
		for _, files := range byName {
			bags.Join(files...)
		}
	}
	var sources []search.Source
	for i, name := range names {
		file := &q.files[i]
		f := file.File
		if f.IsEmptyLastPart() {
			continue
		}
		if name != "" {
			survey, err := surveyFile(ctx, q.env, f)
			if err != nil {
				return nil, err
			}
			file.Robots, file.Name = survey.Robots, func(robot string) string {
				if len(survey.Robots) > 1 {
					return name + "-" + robot
				}
				return name
			}
		}
		sources = append(sources, search.Source{File: f, Name: file.Name})
	}
	var scanned atomic.Int64
	defer q.env.Progress("scanning", true, func(time.Duration) string { return fmt.Sprintf("%d of %d files", scanned.Load(), len(sources)) })()
	all, err := runs.Split(ctx, sources, func() { scanned.Add(1) })
	if q.perFile && len(all) == 1 {
		return all[0].Recordings(), nil
	}
	return all, err
}

// noteGrouping says how several files are grouped into runs, where that may surprise.
func (q *querier) noteGrouping(all []runs.Run) {
	switch recordings := len(all[0].Recordings()); {
	case q.perFile:
	case len(all) > 1:
		q.env.Say(q.env.Stderr, "callboard query: the files cover the same time of a robot, so they are searched as %d separate runs", len(all))
	case (all[0].Trials() > 1 || q.hasTrials) && q.reportsByTrial():
	case recordings > 1 && q.measures != nil:
		q.env.Say(q.env.Stderr, "callboard query: the %d recordings are pooled as one run; add --per-file to measure each by itself", recordings)
	case all[0].Trials() > 1:
		q.env.Say(q.env.Stderr, "callboard query: %d separate trials are merged into one run; add --per-file to search each by itself", all[0].Trials())
	}
}

// hasFile reports whether a path is one of the open files.
func hasFile(files []*recording.File, path string) bool {
	info, err := os.Stat(path)
	return err == nil && slices.ContainsFunc(files, func(f *recording.File) bool {
		other, err := os.Stat(f.Name())
		return err == nil && os.SameFile(info, other)
	})
}

func (q *querier) close() {
	for _, f := range q.files {
		f.File.Close()
	}
}

// begin finds the time of the first message of the current run.
func (q *querier) begin(ctx context.Context) error {
	var first float64
	for i, s := range q.current.Sources {
		t, found, err := s.First(ctx)
		switch {
		case err != nil:
			return err
		case !found:
			survey, err := surveyFile(ctx, q.env, s.File)
			if err != nil {
				return err
			}
			return check.NoMessages(s.File, survey)
		case i == 0 || t < first:
			first = t
		}
	}
	q.worlds = newWorldTimes(q.current, first)
	return nil
}

// resolveScenario resolves the scenario of the runs that share files.
func (q *querier) resolveScenario(ctx context.Context, series ...rangedRun) (err error) {
	isRead := map[*recording.File]bool{}
	in := q.inputs
	for _, run := range series {
		for _, s := range run.Sources {
			if !isRead[s.File] {
				isRead[s.File] = true
				in.Recordings = append(in.Recordings, q.files[slices.IndexFunc(q.files, func(f scenario.Recording) bool { return f.File == s.File })])
			}
		}
	}
	if q.scenario, err = cmdconfig.Resolve(q.env, in); err != nil {
		return err
	}
	return q.warnOfSetup(ctx, in.Recordings)
}

// recordingName matches a mistyped file that is no condition either.
var recordingName = regexp.MustCompile(`^[\w./-]+\.(log|mcap|bag|db3|gz)$`)

// filesAndCondition returns what is missing in the arguments of a query.
func filesAndCondition(args []string) error {
	if len(args) == 0 {
		return cmdutil.Usagef("FILE… CONDITION missing")
	}
	last := args[len(args)-1]
	if _, err := os.Stat(last); err == nil {
		return cmdutil.Usagef("CONDITION missing after %s, as in callboard query %s 'laser.min < 0.5'", last, cmdutil.ShellPath(last))
	}
	if _, path := namedFile(last); recordingName.MatchString(path) {
		if _, err := os.Stat(path); err != nil {
			return fileError(path, err)
		}
	}
	if len(args) == 1 {
		return cmdutil.Usagef("FILE missing before the condition %q", last)
	}
	return nil
}

// endsWithFile reports whether the arguments of a query have no condition.
func endsWithFile(args []string) bool { return lastIsFile(args) || len(args) == 1 }

func lastIsFile(args []string) bool {
	if len(args) == 0 {
		return false
	}
	_, last := namedFile(args[len(args)-1])
	_, err := os.Stat(last)
	return err == nil
}

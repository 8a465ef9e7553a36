package recordingcmd

import (
	"cmp"
	"fmt"

	"callboard/bridge/extensions/clip/folder"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/clips"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/safetext"
)

// queryClips is the state of --clips.
type queryClips struct {
	store folder.Store
	lost  bool
}

// runClips are the clips of one run.
type runClips struct {
	written  []clips.File
	problems []string
}

// beginClips makes the search of a run cut clips.
func (q *querier) beginClips(c *search.Config) error {
	if q.clips == nil {
		return nil
	}
	w, err := clips.New(q.scenario, &q.clips.store)
	if err != nil {
		return err
	} else if w == nil {
		return cmdutil.Usagef("--clips needs a rule with record, and %s has none", q.inputs.ConfigFiles)
	}
	run := w.NewRun(clips.Config{
		Label: scenario.WorldName(q.current.Name()), Jobs: 1, Arrival: q.query.UsesArrival(),
		Range: q.query.Range, Annotate: q.scenario.Annotate,
	})
	cut := &runClips{}
	q.cut = cut
	c.Ended = func() { cut.written, cut.problems = run.End() }
	taps, next := map[string]search.Tap{}, c.Sink
	c.Tap = func(robot string) search.Tap { return taps[robot] }
	c.Sink = func(robot string) query.Sink {
		r := run.NewRobot(robot)
		if r == nil {
			return next(robot)
		}
		taps[robot] = r
		return r.Sink(next(robot))
	}
	return nil
}

// reportClips reports what the current run has lost.
func (q *querier) reportClips() {
	if q.clips == nil {
		return
	}
	written, problems := q.cut.written, q.cut.problems
	q.reportLostClips(q.cut)
	var deleted int
	if q.cut.written, deleted = clips.Kept(written); deleted > 0 {
		q.env.Say(q.env.Stderr, "callboard query: warning: %s", clips.Deleted(deleted))
	} else if len(written)+len(problems) == 0 {
		q.env.Say(q.env.Stderr, "callboard query: no clips from %s, because no rule with record became true", safetext.Line(cmp.Or(q.title(), q.current.Name())))
	}
}

// reportLostClips takes nil for a run without clips.
func (q *querier) reportLostClips(cut *runClips) {
	if cut == nil {
		return
	}
	for _, text := range cut.problems {
		q.clips.lost = true
		q.env.Say(q.env.Stderr, "callboard query: %s", safetext.Line(text))
	}
}

func (q *querier) writtenClips() []clips.File {
	if q.clips == nil {
		return nil
	}
	return q.cut.written
}

// printClips prints a line for each clip; beside CSV, on stderr.
func (q *querier) printClips() {
	to := q.env.Stdout
	if q.csv {
		to = q.env.Stderr
	}
	for _, f := range q.writtenClips() {
		line := fmt.Sprintf("clip   %s: %s at %.3f in %s", f.Rule, f.Robot, f.Time, f.File)
		if f.Notes != nil {
			line += " (" + f.Note() + ")"
		}
		fmt.Fprintln(to, safetext.Line(line))
	}
}

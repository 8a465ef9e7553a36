package recordingcmd

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"callboard/bridge/recording/query"
)

// episodeRow is an interval in which a condition held for a robot. Times are in s.
type episodeRow struct {
	ID       string                  `json:"condition"`
	Robot    string                  `json:"robot"`
	Start    float64                 `json:"start"`
	End      float64                 `json:"end"`
	Duration float64                 `json:"duration"`
	Blind    float64                 `json:"blind,omitempty"` // the part of Duration in which an input was missing
	Ongoing  bool                    `json:"ongoing,omitempty"`
	Values   map[string]*query.Range `json:"values,omitempty"` // null without a finite value
	File     string                  `json:"file,omitempty"`
	Trial    *int                    `json:"trial,omitempty"` // see trialNumber
	runValues
}

// episodes collects the episodes of a run from several goroutines.
type episodes struct {
	mu  sync.Mutex
	all []query.Episode
}

func (e *episodes) sink(string) query.Sink {
	return query.Sink{Episode: func(one query.Episode) {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.all = append(e.all, one)
	}}
}

// addEpisodes turns the episodes of a run into rows, ordered by start.
func (q *querier) addEpisodes(all []query.Episode) {
	slices.SortStableFunc(all, func(a, b query.Episode) int {
		return cmp.Or(cmp.Compare(a.Start, b.Start), cmp.Compare(a.Robot, b.Robot), cmp.Compare(a.Condition, b.Condition))
	})
	values := map[string]runValues{}    // by robot
	for _, row := range q.summaryRows { // those of the current run are last
		values[row.Robot] = row.runValues
	}
	for _, e := range all {
		row := episodeRow{q.asked[e.Condition].ID, e.Robot, e.Start, e.End, e.Duration(), e.Blind, e.Ongoing, map[string]*query.Range{}, q.fileOf(e.Robot, e.Start), q.trialNumber(), values[e.Robot]}
		for _, name := range q.names {
			if row.Values[name] = nil; e.Values != nil {
				if r, ok := e.Values[name]; ok {
					row.Values[name] = &r
				}
			}
		}
		q.episodeRows = append(q.episodeRows, row)
	}
}

func (q *querier) printEpisodes() (err error) {
	headings := []string{"condition", "robot", "start", "end", "duration"}
	for _, name := range q.names {
		headings = append(headings, name+".min", name+".max")
		if len(q.episodeRows) > 0 && !slices.ContainsFunc(q.episodeRows, func(r episodeRow) bool { return r.Values[name] != nil }) {
			fmt.Fprintf(q.env.Stderr, "callboard query: warning: --select %s never had a finite numeric value\n", name)
		}
	}
	showsBlind := q.csv || slices.ContainsFunc(q.episodeRows, func(r episodeRow) bool { return r.Blind > 0 })
	columns := q.withFile(q.several, "file", headings...)
	if showsBlind { // last, because scripts may count the columns
		columns = append(columns, "blind")
	}
	out := q.newRows("episode", q.withTrial(columns, trialColumn), 2, len(headings))
	out.table.Right[len(columns)-1] = showsBlind || !q.several
	for _, row := range q.episodeRows {
		cells := []any{row.ID, row.Robot, &row.Start, &row.End, &row.Duration}
		for _, name := range q.names {
			if r := row.Values[name]; r != nil {
				cells = append(cells, &r.Min, &r.Max)
			} else {
				cells = append(cells, (*float64)(nil), (*float64)(nil))
			}
		}
		if q.several {
			cells = append(cells, row.File)
		}
		if showsBlind {
			cells = append(cells, &row.Blind)
		}
		if q.hasTrials {
			cells = append(cells, *row.Trial)
		}
		err = cmp.Or(err, out.add(row, row.runValues, cells...))
	}
	out.end()
	return err
}

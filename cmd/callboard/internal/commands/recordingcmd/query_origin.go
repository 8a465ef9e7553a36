package recordingcmd

import (
	"bytes"
	"strconv"

	"callboard/bridge/recording"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/subscribe/protocol"
)

// origins numbers the trials for the CSV of notifications, which are not searched by trial.
type origins struct {
	trials    map[*recording.Segment]int // as in tables; the time before a trial has 0
	hasTrials bool                       // some run has several
}

// add takes the segments of a run, whose files have been indexed.
func (o *origins) add(segments []runs.Run) {
	if o.trials == nil {
		o.trials = map[*recording.Segment]int{}
	}
	o.hasTrials = o.hasTrials || len(runs.Judged(segments)) > 1
	for _, run := range segments {
		for _, source := range run.Sources {
			segment := source.Segment
			if segment == nil {
				segment = source.File.KnownIndex().Segments[0]
			}
			if run.Kind == recording.Attempt {
				o.trials[segment] = run.Trial
			}
		}
	}
}

// originColumns returns the last columns of the CSV of notifications.
func (q *querier) originColumns() (names []string) {
	if q.out.kind != printCSV {
		return nil
	}
	if q.origins.hasTrials {
		names = append(names, trialColumn)
	}
	return append(names, q.valueColumns()...)
}

// addOrigins lets the rows of the current run end with the originColumns.
func (q *querier) addOrigins(c *search.Config) {
	if len(q.out.lastColumns) == 0 {
		return
	}
	values := q.valuesByRobot()
	format := c.Format
	c.FormatInSegment = func(dst []byte, n *protocol.Notify, in *recording.Segment) []byte {
		for row := range bytes.Lines(format(nil, n)) {
			dst = append(dst, row[:len(row)-1]...)
			if q.origins.hasTrials {
				dst = strconv.AppendInt(append(dst, ','), int64(q.origins.trials[in]), 10)
			}
			dst = append(append(dst, values[n.Robot]...), '\n')
		}
		return dst
	}
}

// valuesByRobot returns the valueCells of each robot of the current run as CSV, each after a comma.
func (q *querier) valuesByRobot() map[string][]byte {
	byRobot := map[string][]byte{}
	byWorld := map[string][]byte{}
	for _, source := range q.current.Sources {
		for _, robot := range source.File.KnownIndex().Of(source.File).Robots {
			if byWorld[robot.World] == nil {
				for _, cell := range q.valueCells(q.valuesOf(robot.World)) {
					byWorld[robot.World] = appendCell(append(byWorld[robot.World], ','), cell.CSVText())
				}
			}
			byRobot[source.NameOf(robot.Name)] = byWorld[robot.World]
		}
	}
	return byRobot
}

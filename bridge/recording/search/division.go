package search

import (
	"maps"

	"callboard/bridge/recording"
	"callboard/internal/problem"
)

// division gives the records of one recording to the trials. Its parts share it.
type division struct {
	*recording.Divider
	search  *Search
	file    *file // that is being read
	trials  map[*recording.Segment]*trial
	isOver  map[*recording.Segment]bool
	hasLate bool // a segment that is over has got a message
}

// divide prepares a file whose segments are searched.
func (s *Search) divide(f *file) {
	var d *division
	if f.previous != nil {
		d = f.previous.division
	}
	if d == nil {
		d = &division{search: s, trials: map[*recording.Segment]*trial{}, isOver: map[*recording.Segment]bool{}}
		d.Divider = recording.NewDivider(d.give)
	}
	for _, part := range s.files { // a trial can have events in a part without its messages
		if part.source.Segment != nil && part.source.Segment.Index() == f.source.Segment.Index() {
			maps.Copy(d.trials, part.trials)
		}
	}
	d.file = f
	f.division = d
	d.Enter(f.follower)
	d.CatchUp()
}

func (d *division) give(segment *recording.Segment, rec *recording.Record) {
	if d.isOver[segment] {
		d.reportLate(rec)
	} else if t := d.trials[segment]; t != nil {
		d.search.add(d.file, t, rec, segment)
	}
}

// reportLate takes a record that the index has not foreseen. Damage in a payload can hide a header that the index has seen.
func (d *division) reportLate(rec *recording.Record) {
	if rec.Kind == recording.Data && !d.hasLate {
		d.hasLate = true
		place := problem.Place{File: d.file.run.Name(), Line: rec.Line}
		d.search.fault(&problem.Problem{Place: place, Binary: rec.Line == 0, Offset: rec.Offset, Message: "the trial of this message is unknown, because of earlier damage"})
	}
}

// noteEnds follows the records of a block. d may be nil.
func (d *division) noteEnds() {
	if d == nil {
		return
	}
	for _, segment := range d.TakeEnded() {
		t := d.trials[segment]
		if t != nil && !d.isOver[segment] {
			d.file.records = append(d.file.records, record{kind: segmentEnd, trial: t})
		}
		d.isOver[segment] = true
	}
}

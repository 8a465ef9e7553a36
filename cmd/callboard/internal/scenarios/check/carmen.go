package check

import (
	"context"
	"errors"
	"io"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/internal/phrase"
	"callboard/internal/problem"
)

const unknownFormat = "unknown format; expected a Player log, a CARMEN log, a ROS bag or an MCAP file"

// byContent checks a recording whose name does not identify its format, and reports whether it
// did.
func (k *Checker) byContent(name, ending string) bool {
	switch ending {
	case ".cfg", ".world", ".inc", ".toml":
		return false
	}
	f, err := bags.Open(name)
	if p, ok := errors.AsType[*problem.Problem](err); ok {
		k.report(*p)
		return true
	} else if err != nil {
		isCompressed := recording.TrimCompression(name) != name
		if isCompressed {
			k.wrong(name, problem.OfFile(err))
		}
		return isCompressed
	}
	defer func() { _ = f.Close() }()
	switch {
	case f.Format() == recording.CARMEN:
		k.carmen(f)
	case ending == ".log" && !f.Recognized():
		if s, err := f.Survey(context.Background(), nil); err == nil && s.Messages == 0 && s.FirstProblem != nil {
			k.report(problem.Problem{Place: problem.Place{File: name, Line: 1, Column: 1}, Warning: true, Message: unknownFormat})
		}
		return false
	case ending == ".log", ending == ".mcap", !f.Recognized():
		return false
	default:
		k.recordedRun(name)
	}
	return true
}

// carmen checks a CARMEN log, and lists its mapped and skipped line types.
func (k *Checker) carmen(f *recording.File) {
	name := f.Name()
	r, err := f.Reader(recording.Options{})
	if err != nil {
		k.wrong(name, err.Error())
		return
	}
	defer r.Close()
	s, c := newRunSurvey(f), &container{k: k}
	for rec, err := r.Next(); err != io.EOF; rec, err = r.Next() {
		if p, ok := errors.AsType[*problem.Problem](err); ok {
			c.problem(*p)
		} else if err != nil {
			k.wrong(name, err.Error())
			break
		} else {
			s.add(k, name, rec)
		}
	}
	if c.problems > maxReported {
		k.note(name, "%s more", phrase.Plural(c.problems-maxReported, "problem"))
	}
	if survey := s.End(); survey.Messages == 0 {
		k.report(problem.Problem{Place: problem.Place{File: name}, Warning: true, Message: "the CARMEN log contains no scans or odometry"})
	} else {
		k.note(name, "CARMEN log with %s, %.3f to %.3f s", phrase.Plural(int(survey.Messages), "reading"), survey.First, survey.Last)
	}
	for _, note := range r.Notes() {
		k.more(name, "%s", note)
	}
}

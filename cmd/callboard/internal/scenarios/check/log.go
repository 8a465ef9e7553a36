package check

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/internal/safefile"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playerlog"
)

// log checks a Player log line by line. A repeated problem is reported once, with a count.
func (k *Checker) log(name string) {
	file, err := safefile.Open(name)
	if err != nil {
		k.wrong(name, problem.OfFile(err))
		return
	}
	defer func() { _ = file.Close() }()
	var text io.Reader = file
	opened, err := bags.Open(name)
	if err == nil { // otherwise the log reader reports the cause with its place
		defer func() { _ = opened.Close() }()
		if opened.Format() == recording.MCAP {
			k.recordedRun(name)
			return
		}
		defer k.recordedWorld(name, opened)
		if p := opened.Incomplete(); p != nil {
			k.report(*p)
		}
		if text, err = opened.Content(); err != nil {
			k.fault(name, err)
			return
		}
	}
	refused := false
	hasReset := false
	var losses recording.Losses
	remark := func(text []byte) error {
		err := recording.CheckRemark(text, &losses)
		hasReset = hasReset || bytes.Contains(text, []byte(`"trial":`))
		refused = errors.Is(err, recording.ErrVersion)
		return err
	}
	r, err := playerlog.NewReader(playerlog.ReaderConfig{R: text, Name: name, Remark: remark})
	if err != nil {
		k.report(problem.Problem{Place: problem.Place{File: name, Line: 1, Column: 1}, Message: fmt.Sprintf("cannot read the file: %v; expected a Player log, as text or gzip", err)})
		return
	}
	s := &survey{k: k, repeated: map[string]int{}, devices: map[string]*logged{}}
	for {
		line, err := r.Next()
		var wrong *problem.Problem
		switch {
		case err == io.EOF:
			s.end(name, r)
			if hasReset {
				k.reportTrials(name)
			}
			k.reportLosses(name, losses.All())
			if s.scans && s.errors == 0 && opened != nil {
				k.geometry(opened)
			}
			return
		case errors.As(err, &wrong):
			s.report(wrong)
			if refused {
				return
			}
		case err != nil:
			k.report(problem.Problem{Place: problem.Place{File: name, Line: r.Number(), Column: 1}, Message: err.Error()})
			return
		default:
			s.add(problem.Place{File: name, Line: r.Number(), Column: 1}, line)
		}
	}
}

// survey summarizes the contents of a log.
type survey struct {
	k           *Checker
	pauses      recording.Pauses
	errors      int
	lines       int
	scans       bool    // it has lines of a sonar or ranger
	readings    int     // lines with DATA
	first, last float64 // s, of readings
	repeated    map[string]int
	unreported  int      // problems that are only counted
	order       []string // the keys of repeated, in order of appearance
	devices     map[string]*logged
}

// logged counts a device's messages by type.
type logged struct {
	kinds map[string]int
	order []string
}

// report reports a problem, unless its message is a repetition.
func (s *survey) report(p *problem.Problem) {
	if !p.Warning {
		s.errors++
	}
	seen, known := s.repeated[p.Message]
	if known {
		s.repeated[p.Message] = seen + 1
		return
	}
	if len(s.repeated) >= 100 {
		s.unreported++
		s.k.count(*p)
		return
	}
	s.repeated[p.Message] = 0
	s.order = append(s.order, p.Message)
	s.k.report(*p)
}

func (s *survey) add(place problem.Place, line *playerlog.Line) {
	if line.Odd != nil {
		s.report(line.Odd)
	}
	h := line.Header
	s.lines++
	s.scans = s.scans || needsGeometry(h.Interf)
	if h.Type == player.Data { // geometry replies may be stamped by another clock
		if s.readings == 0 {
			s.first, s.last = h.Timestamp, h.Timestamp
		}
		if pause := s.pauses.Take(place.File, "", h); pause != nil {
			pause.Place = place
			s.report(pause)
		}
		s.readings++
		s.first, s.last = min(s.first, h.Timestamp), max(s.last, h.Timestamp)
	}
	device := fmt.Sprintf("%d:%s", h.Robot, h.Addr)
	d := s.devices[device]
	if d == nil {
		if len(s.devices) >= 10_000 {
			return // more devices than a server has: not listed
		}
		d = &logged{kinds: map[string]int{}}
		s.devices[device] = d
	}
	kind := fmt.Sprintf("%d:%d", h.Type, h.Subtype)
	if m, ok := iface.Lookup(h.Interf, h.Type, h.Subtype); ok {
		kind = m.Name
	}
	if d.kinds[kind]++; d.kinds[kind] == 1 {
		d.order = append(d.order, kind)
	}
}

// end reports the repetitions and, if there were no errors, a summary.
func (s *survey) end(name string, r *playerlog.Reader) {
	for _, message := range s.order {
		if n := s.repeated[message]; n > 0 {
			s.k.note(name, "%s more: %s", phrase.Plural(n, "line"), message)
		}
	}
	if s.unreported > 0 {
		s.k.note(name, "%s more", phrase.Plural(s.unreported, "problem"))
	}
	if s.errors > 0 {
		return
	}
	if s.lines == 0 {
		s.k.report(problem.Problem{Place: problem.Place{File: name, Line: r.Number(), Column: 1}, Warning: true, Message: "the log contains no messages"})
	}
	writer := ""
	if _, version := r.Version(); version != "" {
		writer = " of Player " + version
	}
	s.k.note(name, "%s%s, %.3f to %.3f s", phrase.Plural(s.lines, "message"), writer, s.first, s.last)
	s.k.devices(name, s.devices)
}

package check

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/internal/safetext"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/iface"
	"callboard/sim/worldfile"
)

// recordedRun checks and summarizes the messages of a recording.
func (k *Checker) recordedRun(name string) {
	f, err := bags.Open(name)
	if err != nil {
		k.fault(name, err)
		return
	}
	defer func() { _ = f.Close() }()
	r, err := f.Reader(recording.Options{})
	if err != nil {
		k.fault(name, err)
		return
	}
	defer r.Close()
	s := newRunSurvey(f)
	s.isBinary = true
	for {
		rec, err := r.Next()
		var p *problem.Problem
		switch {
		case err == io.EOF:
			survey := s.End()
			k.summarize(name, survey)
			k.devices(name, s.devices)
			if s.hasReset {
				k.reportTrials(name)
			}
			if p := GeometryProblem(f, survey); p != nil {
				k.report(*p)
			}
			k.recordedWorld(name, f)
			k.clip(name, f)
			k.reportLosses(name, survey.Losses)
			for _, topic := range f.Objects() {
				k.report(problem.Problem{Place: problem.Place{File: name}, Binary: true, Warning: true, Message: ObjectsOnly(topic)})
			}
			return
		case errors.As(err, &p) && p.Warning:
		case errors.As(err, &p):
			k.report(*p)
		case err != nil:
			k.fault(name, err)
			return
		case rec.Odd != nil:
			k.report(*rec.Odd)
		default:
			s.add(k, name, rec)
		}
	}
}

// runSurvey counts the readable messages of a recording by kind, beside its survey.
type runSurvey struct {
	*recording.Surveyor
	devices  map[string]*logged
	pauses   recording.Pauses
	isBinary bool
	hasReset bool
}

func newRunSurvey(f *recording.File) *runSurvey {
	return &runSurvey{Surveyor: recording.NewSurveyor(f), devices: map[string]*logged{}}
}

func (s *runSurvey) add(k *Checker, file string, rec *recording.Record) {
	s.Add(rec)
	if rec.Kind != recording.Data {
		return
	}
	s.hasReset = s.hasReset || rec.Device.Annotation.Trial != 0
	h := rec.Header
	if pause := s.pauses.Take(file, rec.Robot, h); pause != nil {
		pause.Binary = s.isBinary
		k.report(*pause)
	}
	device := fmt.Sprintf("%s %s", rec.Robot, rec.Device.Addr)
	d := s.devices[device]
	if d == nil {
		d = &logged{kinds: map[string]int{}}
		s.devices[device] = d
	}
	kind := fmt.Sprint(h.Subtype)
	if m, ok := iface.Lookup(h.Interf, player.Data, h.Subtype); ok {
		kind = m.Name
	}
	if d.kinds[kind]++; d.kinds[kind] == 1 {
		d.order = append(d.order, kind)
	}
}

func (k *Checker) summarize(name string, s *recording.Survey) {
	const layout = "2006-01-02 15:04:05"
	recorded := ""
	if !s.FirstLog.IsZero() {
		recorded = fmt.Sprintf(", recorded %s to %s", s.FirstLog.Local().Format(layout), s.LastLog.Local().Format(layout))
	}
	k.note(name, "%s of %s, %.3f to %.3f s%s", phrase.Plural(int(s.Messages), "message"), phrase.Plural(len(s.Robots), "robot"), s.First, s.Last, recorded)
}

// reportLosses warns of what the recorder has missed.
func (k *Checker) reportLosses(name string, losses []recording.Loss) {
	for _, loss := range recording.DescribeLosses(losses) {
		k.report(problem.Problem{Place: problem.Place{File: name}, Binary: true, Warning: true, Message: loss})
	}
}

// clip reports the rule and the events of a clip.
func (k *Checker) clip(name string, f *recording.File) {
	c, err := f.Clip()
	if err != nil {
		k.fault(name, err)
	}
	if c == nil {
		return
	}
	k.more(name, "a clip of rule %s (%s) on %s, with its event at %.3f s", safetext.Line(c.Rule), safetext.Line(c.When), safetext.Line(c.Robot), c.Events[0])
	if n := len(c.Events); n > 1 {
		k.more(name, "and %s, the last at %.3f s", phrase.Plural(n-1, "later event"), c.Events[n-1])
	}
	if c.Commands > 0 {
		k.more(name, "with %s", phrase.Plural(c.Commands, "command"))
	}
	for _, note := range c.Notes {
		k.more(name, "the clip %s", safetext.Line(note))
	}
}

// recordedWorld reports the world that was recorded with the run.
func (k *Checker) recordedWorld(name string, f *recording.File) {
	w, err := f.World()
	switch {
	case err != nil:
		k.fault(name, err)
	case w != nil:
		var names []string
		for _, file := range w.Files {
			if file.Name != recording.ScenarioFile {
				names = append(names, file.Name)
			}
		}
		if names != nil {
			k.more(name, "with its world: %s", strings.Join(names, ", "))
		}
		if scenario.HasCommonWorld(w) {
			loaded, _ := worldfile.Load(w.Open, w.File()) // the commands that need the world report its errors
			k.report(scenario.BuiltInWarnings(name, loaded)...)
		}
		k.storedScenario(name, w)
	}
}

// devices reports each device's message counts by type.
func (k *Checker) devices(name string, all map[string]*logged) {
	devices := sorting.Keys(all)
	for i, device := range devices {
		if i == maxListed {
			k.more(name, "and %s", phrase.Plural(len(devices)-i, "more device"))
			break
		}
		var kinds []string
		for _, kind := range all[device].order {
			kinds = append(kinds, fmt.Sprintf("%s %d", kind, all[device].kinds[kind]))
		}
		k.more(name, "%s: %s", device, strings.Join(kinds, ", "))
	}
}

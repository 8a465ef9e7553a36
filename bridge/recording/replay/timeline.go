package replay

import (
	"context"
	"errors"
	"math"
	"slices"

	"callboard/bridge/recording"
	"callboard/internal/problem"
)

// trialGap separates two trials on the time line, in s, so that a bound in one excludes the other.
const trialGap = 0.01

// timeline puts the trials of one recording one after the other. It is immutable once it is read.
type timeline struct {
	stretches []*stretch // in the order of their first messages
	byTrial   map[worldTrial]*stretch
}

// worldTrial identifies one trial of a world.
type worldTrial struct {
	world string
	trial int // from 0
}

// stretch is one trial of a world. Its times are in s.
type stretch struct {
	worldTrial
	first, last float64 // timestamps
	offset      float64 // its timestamps less offset are on the time line
}

// trialPart is the part of a timeline that one file has.
type trialPart struct {
	*timeline
	view        *recording.File // any trial of the file
	first, last float64         // s on the time line
}

// AlignTrials prepares sources whose clocks restart. Without it, a restart is played as any other
// step of a clock, and timestamps after it cannot be found. The parts of a recording must be joined.
func AlignTrials(ctx context.Context, sources []Source) error {
	for i, s := range sources {
		if slices.ContainsFunc(sources, func(other Source) bool { return s.File.Follows(other.File) }) {
			continue
		}
		if err := alignParts(ctx, partsFrom(sources, i)); err != nil {
			return err
		}
	}
	return nil
}

// partsFrom returns a source and the parts that follow it.
func partsFrom(sources []Source, first int) (parts []*Source) {
	for i := first; i >= 0 && !slices.Contains(parts, &sources[i]); {
		part := &sources[i]
		parts = append(parts, part)
		i = slices.IndexFunc(sources, func(s Source) bool { return s.File.Follows(part.File) })
	}
	return parts
}

func alignParts(ctx context.Context, parts []*Source) error {
	if len(parts) == 1 && parts[0].Survey.Backwards == 0 {
		return nil
	}
	var files []*recording.File
	for _, part := range parts {
		files = append(files, part.File)
	}
	trials, err := recording.SplitTrials(ctx, files)
	if err != nil || len(trials) < 2 {
		return err
	}
	var views []*recording.File
	for _, trial := range trials {
		views = slices.Concat(views, trial.LeadInFiles, trial.Files)
	}
	line := &timeline{byTrial: map[worldTrial]*stretch{}}
	end := math.Inf(-1)
	for _, part := range parts {
		i := slices.IndexFunc(views, func(view *recording.File) bool { return view.Whole() == part.File })
		if i < 0 { // it has no messages
			continue
		}
		part.trials = &trialPart{timeline: line, view: views[i], first: math.Nextafter(end, math.Inf(1))}
		if err := part.trials.read(ctx); err != nil {
			return err
		}
		end = part.trials.last
	}
	return nil
}

// read plays the part as a feed will, and adds each trial where its first message falls.
func (p *trialPart) read(ctx context.Context) error {
	file := p.view.Whole()
	reader, err := file.Reader(file.TimeOptions())
	if err != nil {
		return err
	}
	defer reader.Close()
	playing := newTrialClocks(p, defaultGap.Seconds())
	hasBegun := false
	for ctx.Err() == nil {
		rec, err := reader.Next()
		if errors.As(err, new(*problem.Problem)) { // the feed reports it
			continue
		}
		if err != nil {
			break
		}
		in := playing.follow(rec)
		if rec.Kind != recording.Data {
			continue
		}
		p.extend(in, rec.Header.Timestamp, playing.line)
		p.last = playing.place(in, rec)
		if !hasBegun && len(p.stretches) > 0 {
			hasBegun = true
			p.first = p.last
		}
	}
	return ctx.Err()
}

// extend takes a timestamp that is recorded when the time line has reached now.
func (t *timeline) extend(in worldTrial, stamp, now float64) {
	if math.IsNaN(stamp) || math.IsInf(stamp, 0) {
		return
	}
	s := t.byTrial[in]
	if s == nil {
		s = &stretch{worldTrial: in, first: stamp, last: stamp}
		if before := t.byTrial[worldTrial{in.world, in.trial - 1}]; before != nil && stamp >= before.last {
			s.offset = before.offset // the clock runs on through a reset
		} else if in.trial > 0 {
			s.offset = stamp - now - trialGap
		} else if len(t.stretches) > 0 && math.Abs(stamp-now) > jump { // a world with a clock of its own
			s.offset = stamp - now
		}
		t.stretches = append(t.stretches, s)
		t.byTrial[in] = s
	}
	s.last = max(s.last, stamp)
}

func (t *timeline) offsetOf(in worldTrial) float64 {
	if s := t.byTrial[in]; s != nil {
		return s.offset
	}
	return 0
}

// trialClocks places the messages of a trialPart. Each trial has its own clocks, because a
// device may still send on the old one after a restart.
type trialClocks struct {
	part    *trialPart
	gap     float64 // s, see clocks
	trialOf func(*recording.Record) int
	byTrial map[int]*clocks
	line    float64 // s, of the latest message
}

func newTrialClocks(part *trialPart, gap float64) *trialClocks {
	return &trialClocks{part: part, gap: gap, trialOf: part.view.FollowTrials(), byTrial: map[int]*clocks{}, line: part.first}
}

// follow must take every record of the file, in order.
func (c *trialClocks) follow(rec *recording.Record) worldTrial {
	return worldTrial{rec.World, c.trialOf(rec)}
}

// place returns the time of a message on the time line.
func (c *trialClocks) place(in worldTrial, rec *recording.Record) float64 {
	own := c.byTrial[in.trial]
	if own == nil {
		own = &clocks{gap: c.gap}
		c.byTrial[in.trial] = own
	}
	if at := own.place(rec.Robot, own.robotTime(rec)-c.part.offsetOf(in)); at > c.line {
		c.line = at
	}
	return c.line
}

// extent returns the beginning and the end of the source on the time line, in s.
func (s *Source) extent() (first, last float64) {
	if s.trials != nil {
		return s.trials.first, s.trials.last
	}
	return s.Survey.First, s.Survey.Last - s.Survey.Skew
}

// ClockOffset returns how many seconds a robot's timestamps are ahead of the time line. The file
// is that of the source, or a view of one of its trials.
func (s *Source) ClockOffset(file *recording.File, robot recording.Robot) float64 {
	if s.trials != nil {
		return s.trials.offsetOf(worldTrial{robot.World, file.TrialIndex()})
	}
	return s.Survey.ClockOffsets[robot.Name]
}

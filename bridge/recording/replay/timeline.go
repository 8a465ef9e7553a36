package replay

import (
	"math"
	"slices"

	"callboard/bridge/recording"
)

// hasTimeline reports whether the source is played by the stretches of its index. Its survey is enough if no clock can have restarted.
func (s *Source) hasTimeline() bool {
	x := s.Survey.Index()
	return x.Trials() > 1 && s.Survey.OnTimeline != nil && (len(x.Parts) > 1 || s.Survey.Backwards > 0)
}

// worldTrial identifies one trial of a world.
type worldTrial struct {
	world string
	trial int // from 0
}

// trialClocks places the messages of a source that has a timeline. Each trial has its own clocks, because a
// device may still send on the old one after a restart.
type trialClocks struct {
	follower *recording.Follower
	offsets  map[worldTrial]float64
	gap      float64 // s, see clocks
	byTrial  map[int]*clocks
	line     float64 // s, of the latest message
}

func newTrialClocks(s Source, gap float64) *trialClocks {
	x := s.Survey.Index()
	c := &trialClocks{follower: x.Follow(s.File), offsets: map[worldTrial]float64{}, gap: gap, byTrial: map[int]*clocks{}, line: s.Survey.OnTimeline.First}
	for _, stretch := range x.Stretches {
		c.offsets[worldTrial{stretch.World, stretch.Trial}] = stretch.Offset
	}
	return c
}

// follow must take every record of the file, in order.
func (c *trialClocks) follow(rec *recording.Record) worldTrial {
	return worldTrial{rec.World, c.follower.Take(rec).Trial}
}

// place returns the time of a message on the time line.
func (c *trialClocks) place(in worldTrial, rec *recording.Record) float64 {
	own := c.byTrial[in.trial]
	if own == nil {
		own = &clocks{gap: c.gap}
		c.byTrial[in.trial] = own
	}
	if at := own.place(rec.Robot, own.robotTime(rec)-c.offsets[in]); at > c.line {
		c.line = at
	}
	return c.line
}

// extent returns the beginning and the end of the source on the time line, in s.
func (s *Source) extent() (first, last float64) {
	if s.hasTimeline() {
		return s.Survey.OnTimeline.First, s.Survey.OnTimeline.Last
	}
	return s.Survey.First, s.Survey.Last - s.Survey.Skew
}

// ClockOffset returns how many seconds a robot's timestamps are ahead of the time line in a segment. nil stands for the first.
func (s *Source) ClockOffset(in *recording.Segment, robot recording.Robot) float64 {
	if !s.hasTimeline() {
		return s.Survey.ClockOffsets[robot.Name]
	}
	trial := 0
	if in != nil {
		trial = in.Trial
	}
	all := s.Survey.Index().Stretches
	if i := slices.IndexFunc(all, func(one recording.Stretch) bool { return one.World == robot.World && one.Trial == trial }); i >= 0 {
		return all[i].Offset
	}
	return 0
}

// skips returns what the feed need not read of a source, because it precedes the replayed part.
func (f *feed) skips(s Source) recording.Skips {
	if s.hasTimeline() {
		return nil
	}
	r := f.replay
	from := r.cfg.From.at(r.first, math.Inf(-1))
	if f.isCued() {
		from = max(from, r.first+f.seek-f.lead)
	}
	return s.Survey.SkipsBefore(from)
}

package experiment

import (
	"context"
	"math"
	"slices"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/recordings/runs"
)

// usualStep stands for the step of a recording where its timestamps do not show one.
const usualStep = 100 * time.Millisecond

// Recording is a recorded trial that takes the place of a simulator. Commands move nothing in it, so
// its rules and measures are those of a query.
type Recording struct {
	trial   runs.Run
	source  replay.Source
	motions []recording.Motion // as its simulator has counted them; nil unless run has made it

	isSimulated bool          // run has made it, so it starts at 0
	first       float64       // s, its first timestamp
	start       float64       // s, the timestamp from which Config.Duration counts
	leadIn      float64       // s, the time of the run at its first step
	period      time.Duration // between two readings of a device, on average
}

// NewRecording takes a trial of one file, and the survey of that trial.
func NewRecording(trial runs.Run, survey *recording.Survey) (*Recording, error) {
	file := trial.Sources[0].File
	r := &Recording{trial: trial, source: replay.Source{File: file, Survey: survey, SharesTopics: true, Segment: trial.Sources[0].Segment}}
	r.first = survey.First
	r.start = survey.First
	r.leadIn = usualStep.Seconds()
	described, err := file.Trial()
	if err != nil {
		return nil, err
	}
	if described != nil && r.first > 0 {
		r.isSimulated = true
		r.motions = described.Robots
		r.start = 0
		r.leadIn = r.first
	}
	r.period = usualStep
	if devices := len(survey.Usable) + len(survey.Undescribed); survey.Messages > uint64(devices) && r.Length() > usualStep {
		r.period = max(time.Millisecond, durationOf(r.Length().Seconds()*float64(devices)/float64(survey.Messages)))
	}
	return r, nil
}

// Name returns the name of the file.
func (r *Recording) Name() string { return r.source.File.Name() }

// Length returns the Config.Duration that plays all of the recording.
func (r *Recording) Length() time.Duration {
	const longest = 1e9 // s; a clock that was set can give any length
	survey := r.source.Survey
	length := survey.Last - survey.Skew - r.start
	if math.IsNaN(length) {
		length = longest
	}
	return max(time.Microsecond, durationOf(min(length, longest)))
}

func (r *Recording) isCutBy(duration time.Duration) bool { return duration < r.Length() }

// worldStart returns the timestamp in s from which the time of a world counts.
func (r *Recording) worldStart(world string) float64 {
	if span, isKnown := r.trial.Spans[world]; isKnown && !r.isSimulated {
		return span.First
	}
	return r.start
}

// newRecordedExperiment is newExperiment for a Config with a Recording.
func newRecordedExperiment(c Config) (*Experiment, error) {
	e := &Experiment{config: c, steps: int64((c.Duration-1)/usualStep) + 1, recordedVerdict: &recordedVerdict{}}
	var robots []string
	for _, robot := range c.Recording.source.Survey.Robots {
		robots = append(robots, robot.Name)
	}
	if err := checkPatterns(&c, robots); err != nil {
		return nil, err
	}
	q, err := c.Recording.compile(&c)
	if err != nil {
		return nil, err
	}
	e.warnings = append(q.RuleWarnings(), unusedRules(&c, robots)...)
	if len(c.Robots) > 0 && c.hasRuleForAllRobots() {
		e.warnings = append(e.warnings, robotFlagWarning)
	}
	if slices.ContainsFunc(c.Scenario.Config.Rules, func(r config.Rule) bool { return r.Record != nil }) {
		e.warnings = append(e.warnings, "run writes no clips of a recording; use query --clips")
	}
	return e, nil
}

// countStep follows a step of the source. A recording has an unknown number of them, so it counts in usualStep.
func (t *trial) countStep(e *Experiment) {
	steps := t.steps + 1
	if p, isPlayback := t.source.(*playback); isPlayback {
		steps = min(int64(p.Time()/usualStep), e.steps-1)
		if p.hasEnded() {
			steps = e.steps
		}
	}
	e.stepped.Add(steps - t.steps)
	t.steps = steps
}

// preparePlayback is prepare for a Recording, whose source applies the robots' settings itself.
func (t *trial) preparePlayback(ctx context.Context, e *Experiment) (err error) {
	if err := e.recordedVerdict.search(ctx, t.config); err != nil {
		return err
	}
	t.config = t.config.lasting(e.recordedVerdict.duration)
	if t.source, err = newPlayback(t.config); err != nil {
		return err
	}
	for range t.source.Robots() {
		t.settings = append(t.settings, unchanged)
	}
	return nil
}

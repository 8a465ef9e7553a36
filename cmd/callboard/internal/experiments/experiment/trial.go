package experiment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/experiments/clips"
	"callboard/cmd/callboard/internal/experiments/lockstep"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/player"
)

// trial is the run of one seed. It distributes the readings of its source.
type trial struct {
	config     *Config
	seed       uint64
	source     source // nil if it has not started
	judge      judging
	settings   []func(*player.Device) *player.Device // by robot; see annotator
	robots     []recording.Motion                    // at the end
	warnings   []string                              // at the end, about the controller and the source
	digest     digest
	controller controller      // nil without one
	recording  *trialRecording // nil without one
	clips      *clips.Run      // nil without any
	steps      int64
	err        error // the first within a step

	previewSteps int64 // see previewRules

	published []string       // the robots that the controller has added
	indexes   map[string]int // see indexOf
}

// runTrial writes clips unless w is nil.
func (e *Experiment) runTrial(ctx context.Context, seed uint64, record bool, w *clips.Writer) Result {
	began := time.Now()
	t := &trial{config: &e.config, seed: seed}
	r := Result{Seed: seed, Outcome: Pass, Measured: NewMeasured(nil), Rules: []RuleResult{}, Warnings: e.worldWarnings()}
	r.identify(&e.config)
	if c := &e.config; w != nil {
		t.clips = w.NewRun(clips.Config{Label: c.fileStem(seed), Jobs: c.Jobs, Experiment: e.checksum(), Parameters: r.Parameters})
	}
	now := 0.0
	err := t.prepare(ctx, e, record)
	if err == nil {
		err = t.run(ctx, e)
		if err == nil {
			err = t.checkSelection(&r)
		}
		now = t.stamp()
		t.noteWarnings()
		r.Warnings = append(r.Warnings, t.warnings...)
		t.robots = t.source.odometer()
		r.addMotions(t.robots, t.config.Robots)
		if err == nil && len(t.config.Rules)+len(t.judge.rules) > 0 {
			r.Warnings = append(r.Warnings, StillWarnings(t.robots, t.config.Robots)...)
		}
		verdict := t.verdict(e, &r, now)
		if t.judge.query != nil {
			r.Warnings = append(r.Warnings, t.judge.query.GuessWarnings(t.judge.robots)...)
		}
		if t.config.PerRobot || t.config.RecordPasses { // a resumed sweep may ask for them
			r.Robots = t.robotResults(verdict)
		}
		if r.measured(verdict); err == nil {
			r.decide(&t.judge, verdict, now)
			if e.recordedVerdict != nil {
				e.recordedVerdict.reportAbort(t.config, &r, now)
			}
		}
	}
	hasReadings := t.steps > 0
	if _, isOfController := errors.AsType[*lockstep.Failure](err); isOfController && !hasReadings && t.recording != nil {
		hasReadings = t.source.Step(startRecorder{t}) == nil
	}
	if t.source != nil {
		if err := t.source.Close(); err != nil {
			r.Warnings = append(r.Warnings, fmt.Sprintf("seed %d: %v", seed, err))
		}
	}
	if err != nil {
		r.abort(err)
		r.Time = &now
	}
	if t.config.Recording != nil && r.Rule != "" {
		r.Recording = t.config.Recording.Name()
	}
	if t.clips != nil {
		r.Clips, r.LostClips = t.clips.End()
	}
	r.Digest = t.digest.sum()
	if t.recording != nil {
		t.recording.end(&r, e.describe(t, &r), (r.Outcome != Pass || t.config.RecordPasses) && hasReadings && ctx.Err() == nil)
	}
	e.stepped.Add(e.steps - t.steps)
	r.Took = time.Since(began)
	return r
}

func (t *trial) noteWarnings() {
	if t.controller != nil {
		t.warnings = t.controllerWarnings()
	}
	for _, warning := range t.source.warnings() {
		t.warnings = append(t.warnings, fmt.Sprintf("seed %d: %s", t.seed, warning))
	}
	t.warnings = append(t.warnings, t.warmUpWarnings()...)
}

func (t *trial) prepare(ctx context.Context, e *Experiment, record bool) (err error) {
	if e.recordedVerdict != nil {
		return t.preparePlayback(ctx, e)
	}
	if err := t.config.Scenario.World.MissingObstacles.First(); err != nil {
		return fmt.Errorf("the world is incomplete, so collisions would go unnoticed: %w", err)
	}
	if t.source, err = t.startSource(ctx, e); err != nil {
		return err
	}
	if err := t.startJudging(); err != nil || !record {
		return err
	}
	if t.recording, err = newRecording(t.config, e.files, t.seed); err != nil {
		return fmt.Errorf("cannot record: %w", err)
	}
	t.recording.obsolete = e.obsolete
	for i := range t.source.Robots() {
		devices := t.devices(i)
		t.recording.write(devices[0], recording.Record{Kind: recording.Up, Devices: devices})
	}
	return nil
}

func (t *trial) startJudging() (err error) {
	for robot, name := range t.source.Robots() {
		t.settings = append(t.settings, annotator(t.config.Scenario, name, t.source.Devices(robot)))
	}
	t.judge, err = newJudging(t.config, t.clips, t.source.Robots(), t.devices)
	return err
}

func (t *trial) run(ctx context.Context, e *Experiment) (err error) {
	if err := t.previewRules(); err != nil {
		return err
	}
	if t.config.Controller != "" {
		if t.controller, err = t.startController(e); err != nil {
			return err
		}
		defer t.controller.Close()
	}
	t.connectRules()
	if t.restrict(); t.controller != nil {
		err = t.controller.Await(ctx)
	}
	for isLast := false; err == nil && !isLast; {
		t.deliverPublished()
		if err := t.source.Step(t); err != nil {
			return err
		}
		t.judge.settle(t.now())
		t.countStep(e)
		if err = cmp.Or(t.err, ctx.Err()); err != nil {
			break
		}
		isLast = t.steps == e.steps || t.judge.ending.isReached()
		if t.controller != nil {
			t.controller.Stepped(t.now(), isLast)
		}
		if t.restrict(); t.controller != nil {
			err = t.controller.Await(ctx)
		} else if pacer := t.source.pacer(); pacer != nil {
			err = awaitStep(ctx, pacer)
		}
	}
	return err
}

// awaitStep returns when the next step of a trial without a controller is due.
func awaitStep(ctx context.Context, pacer lockstep.Pacer) error {
	select {
	case <-pacer.Due():
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// devices returns a robot's devices with its settings applied.
func (t *trial) devices(robot int) []*player.Device {
	all := t.source.Devices(robot)
	for i, d := range all {
		all[i] = t.settings[robot](d)
	}
	return all
}

// annotator returns a function that applies a robot's settings to its devices, as a broker
// would. It returns the same pointer until a device changes.
func annotator(s *scenario.Scenario, robot string, devices []*player.Device) func(*player.Device) *player.Device {
	if r := s.Robot(robot); r.Origin == nil && r.Base == "" && r.PoseSource == "" && len(r.Devices) == 0 {
		return unchanged
	}
	latest := map[player.Addr][2]*player.Device{} // as simulated, and annotated
	return func(d *player.Device) *player.Device {
		if latest[d.Addr][0] != d {
			latest[d.Addr] = [2]*player.Device{d, d.Configured(devices, s.Annotate)}
		}
		return latest[d.Addr][1]
	}
}

func unchanged(d *player.Device) *player.Device { return d }

// Changed implements simdriver.Receiver.
func (t *trial) Changed(robot int, d *player.Device) {
	d = t.settings[robot](d)
	t.judge.changed(robot, d)
	if t.controller != nil {
		t.controller.Changed(d)
	}
	if t.recording != nil {
		t.recording.writeDevice(d, t.now())
	}
}

// Arrive implements simdriver.Receiver.
func (t *trial) Arrive(robot int, r player.Reading) {
	if err := t.digest.add(robot, r); err != nil {
		t.err = cmp.Or(t.err, err)
	}
	r.Device = t.settings[robot](r.Device)
	if t.controller != nil {
		r.Payload = t.controller.Correct(r)
	}
	arrival := t.source.Time().Microseconds() // later than the stamp if the device lags or is frozen
	t.judge.arrive(robot, r, arrival)
	if t.controller != nil {
		t.controller.Arrive(r)
	}
	if t.recording != nil {
		t.recording.writeReading(r, arrival)
	}
}

// startRecorder records one step for a trial whose controller has failed before the first, and
// judges nothing. Readers refuse a file without readings, so a query could not count that error.
type startRecorder struct{ trial *trial }

// Changed implements simdriver.Receiver.
func (s startRecorder) Changed(robot int, d *player.Device) {
	t := s.trial
	t.recording.writeDevice(t.settings[robot](d), t.now())
}

// Arrive implements simdriver.Receiver.
func (s startRecorder) Arrive(robot int, r player.Reading) {
	t := s.trial
	r.Device = t.settings[robot](r.Device)
	t.recording.writeReading(r, t.source.Time().Microseconds())
}

package matrixtest

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"testing"

	"callboard/internal/testing/rig"
)

const usualOutage = 2.0 // s

// step is an interruption with its timing, in s.
type step struct {
	interruption
	pause  float64 // after breakAt, or after the previous step
	outage float64
}

// cell is one test of the matrix.
type cell struct {
	topology  topology
	situation situation
	steps     []step
}

func (c cell) String() string {
	name := fmt.Sprintf("%s/%s", c.topology, c.situation)
	for _, s := range c.steps {
		name += "/" + s.name
	}
	return name
}

// cellsOf returns a cell for each interruption that applies.
func cellsOf(top topology, s situation) (cells []cell) {
	for _, in := range interruptions {
		if in.appliesTo(top, s) {
			cells = append(cells, cell{top, s, []step{{in, 0.005, usualOutage}}})
		}
	}
	return cells
}

func (c cell) check(t *testing.T) {
	with := c.simulate(t, c.interrupt)
	without := c.undisturbed(t, with.end())
	for _, err := range judge(c.situation, without, with) {
		t.Errorf("%s: %v", c, err)
	}
	if t.Failed() {
		t.Log(with.details)
	}
}

func (c cell) simulate(t *testing.T, play func(*world, *outcome)) (o outcome) {
	rig.Simulate(t, func(t *testing.T) {
		w := newWorld(t, c.topology, c.situation)
		var events sync.WaitGroup
		defer events.Wait()
		events.Go(w.playEvents)
		play(w, &o)
		w.sleepUntil(o.end())
		o.details = "second 0 is " + w.began.Load().Format("15:04:05.000\n")
		for _, r := range w.robots {
			o.tracks = append(o.tracks, r.trackSoFar())
			o.unreachable = append(o.unreachable, r.unreachable)
			o.details += fmt.Sprintf("why: %s\n{s m m/s}: %.3f\n", w.why(r).Summary, r.trackSoFar())
		}
		for i, b := range w.brokers {
			o.details += fmt.Sprintf("last process of broker %d:\n%s", i, b.Log)
		}
	})
	return o
}

func (c cell) interrupt(w *world, o *outcome) {
	w.sleepUntil(breakAt)
	o.brokenAt = breakAt + c.steps[0].pause
	for _, s := range c.steps {
		sleep(s.pause)
		w.outage = s.outage
		s.do(w)
	}
	backAt := w.now()
	for _, e := range w.events {
		backAt = max(backAt, e.at)
	}
	o.deadline = backAt + recoveryTime + w.window
	if !slices.ContainsFunc(c.steps, func(s step) bool { return s.hidesTruth || s.hidesPose && w.readsPose }) {
		return
	}
	for _, r := range w.robots {
		w.sleepUntil(o.deadline)
		if r.truth().speed < r.ends && w.applyRemedy(r) {
			o.deadline = w.now() + recoveryTime + w.window
		}
	}
}

// undisturbedRuns holds outcomes by topology, situation and length.
var undisturbedRuns sync.Map

// undisturbed returns a run without interruptions, and checks the situation's stated outcome.
func (c cell) undisturbed(t *testing.T, until float64) outcome {
	const lengthStep = 20 // s; most cells of a situation share one run
	length := math.Ceil(until/lengthStep) * lengthStep
	key := fmt.Sprintln(c.topology, c.situation, length)
	if cached, ok := undisturbedRuns.Load(key); ok {
		return cached.(outcome)
	}
	o := c.simulate(t, func(_ *world, o *outcome) { o.deadline = length - watchTime })
	for i, r := range c.situation.routes {
		speed := (o.tracks[i].travelAt(length) - o.tracks[i].travelAt(o.deadline)) / watchTime
		if math.Abs(speed-r.ends) > speedTolerance {
			t.Fatalf("%s: UNDISTURBED, r%d ends at %.3f m/s, want %v\n%s", c, i, speed, r.ends, o.details)
		}
		if r.asks > 0 && o.tracks[i].travelAt(earlyAt) == 0 {
			t.Fatalf("%s: UNDISTURBED, r%d does not start\n%s", c, i, o.details)
		}
	}
	if invariant := c.situation.invariant; invariant != nil {
		if err := invariant(c.situation, o); err != nil {
			t.Fatalf("%s: UNDISTURBED, %v", c, err)
		}
	}
	undisturbedRuns.Store(key, o)
	return o
}

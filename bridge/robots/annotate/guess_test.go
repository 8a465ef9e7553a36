package annotate

import (
	"slices"
	"testing"

	"callboard/bridge/config"
	"callboard/player"
)

func TestGuessedModel(t *testing.T) {
	type pose = player.Transform
	type leg struct {
		steps        int
		robot, model pose // motion in each step
		stall        bool
	}
	ahead := pose{X: 0.04}
	curve := pose{X: 0.04, Yaw: 0.05}
	elsewhere := pose{X: -5, Y: 1}
	rest := leg{steps: 9}
	together := leg{steps: 60, robot: ahead, model: ahead}
	alone := leg{steps: 12, robot: ahead}
	for name, c := range map[string]struct {
		odometry pose
		legs     []leg
		want     []verdict // each change
	}{
		"gps, own model":        {start, []leg{rest}, []verdict{confirmed}},
		"gps, other model":      {elsewhere, []leg{rest}, nil},
		"only the robot moves":  {elsewhere, []leg{alone, rest}, []verdict{refuted}},
		"only the model moves":  {pose{}, []leg{rest, {steps: 9, model: ahead}, rest}, []verdict{presumed, refuted}},
		"opposite directions":   {elsewhere, []leg{{steps: 30, robot: ahead, model: pose{X: -0.04}}}, []verdict{refuted}},
		"drifting odometry":     {pose{}, []leg{rest, {steps: 900, robot: pose{X: 0.044, Yaw: 0.045}, model: curve}}, []verdict{presumed, confirmed}},
		"mirrored odometry":     {elsewhere, []leg{{steps: 90, robot: pose{Y: -0.04, Yaw: 0.05}, model: pose{Y: 0.04, Yaw: 0.05}}}, []verdict{confirmed}},
		"against a wall":        {elsewhere, []leg{together, {steps: 50, robot: ahead, stall: true}, together}, []verdict{confirmed}},
		"put elsewhere":         {elsewhere, []leg{together, {steps: 1, model: pose{Y: 3}}, rest}, []verdict{confirmed, carried, confirmed}},
		"taken off a wall":      {elsewhere, []leg{together, {steps: 1, model: pose{Y: 3}}, {steps: 9, stall: true}}, []verdict{confirmed, carried, confirmed}},
		"alike only on a line":  {elsewhere, []leg{together, {steps: 9, robot: ahead, model: curve}, together}, []verdict{confirmed, refuted}},
		"alike through a curve": {elsewhere, []leg{alone, {steps: 60, robot: curve, model: curve}}, []verdict{refuted, confirmed}},
	} {
		tracked := track{guess: &guess{}}
		odometry := c.odometry
		truth := start
		got := []verdict{undecided}
		step := 0
		for _, l := range c.legs {
			for range l.steps {
				step++
				odometry = odometry.Apply(l.robot)
				truth = truth.Apply(l.model)
				tracked.add(sample{time: float64(step), pose: odometry, stall: l.stall})
				if step%3 == 0 {
					tracked.truth = &sample{time: float64(step), pose: truth}
				}
				if tracked.known != tracked.guess.trusted() {
					t.Fatalf("%s, step %d: known is %v with verdict %d", name, step, tracked.known, tracked.guess.verdict)
				}
				got = append(got, tracked.guess.verdict)
			}
		}
		if got = slices.Compact(got)[1:]; !slices.Equal(got, c.want) {
			t.Errorf("%s: verdicts %v, want %v", name, got, c.want)
		}
	}
}

func TestNamesakeGivesNoPose(t *testing.T) {
	s := &stage{parked: true}
	settings := config.Robot{Start: &config.Start{Origin: [3]float64{3, 4}}}
	s.run(t, settings, func(t *testing.T) {
		for step := range 50 {
			if a := s.steps(1); !a.Pending && a.Source != player.SourceOdometry {
				t.Fatalf("step %d: got %+v from a model that stands while the robot drives", step, a)
			}
		}
		if a := settings.Annotate(base, s.steps(1)); a.Pending || a.Source != player.SourceOdometry {
			t.Errorf("a query of the recording gets %+v, want odometry", a)
		}
		if !s.annotator.HasDoubtfulModel("rover") {
			t.Error("the model is not reported as wrong")
		}
	})
}

func TestNamesakeThatMovesAlike(t *testing.T) {
	s := &stage{}
	s.run(t, config.Robot{}, func(t *testing.T) {
		if a := s.steps(5); a.Pending || a.Source != player.SourceSimulation || !same(a.Correction, s.frame) {
			t.Errorf("got %+v, want %v", a, s.frame)
		}
		s.frame.X = -7
		s.annotator.Moved("rover")
		if a := s.steps(2); a.Pending || !same(a.Correction, s.frame) {
			t.Errorf("after set_pose: got %+v, want %v", a, s.frame)
		}
	})
}

func TestVerdictOutlastsAConnection(t *testing.T) {
	a := &Annotator{guesses: map[string]*guess{}}
	first := a.guessFor("rover", 1)
	first.addStep(sample{time: 1}, sample{time: 9})
	first.verdict = confirmed
	if !a.guessFor("rover", 12).trusted() {
		t.Error("a reconnection lost the verdict")
	}
	if a.guessFor("rover", 0.1).trusted() {
		t.Error("a restarted simulation kept the verdict")
	}
}

// A robot that has already moved is in doubt until the model moves alike. One that has never
// moved is presumed to be the model and accepts set_pose, which this test does not cover.
func TestUnprovenNamesakeIsNotCommanded(t *testing.T) {
	s := &stage{}
	s.run(t, config.Robot{}, func(t *testing.T) {
		s.steps(2)
		if !s.annotator.HasDoubtfulModel("rover") {
			t.Error("a model at another pose than the odometry is trusted before it has moved alike")
		}
		s.steps(5)
		if s.annotator.HasDoubtfulModel("rover") {
			t.Error("a model that has moved alike is in doubt")
		}
	})
}

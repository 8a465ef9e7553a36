package experiment

import (
	"bytes"
	"encoding/csv"
	"encoding/xml"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/player"
	"callboard/player/iface"
	"callboard/sim"
	"callboard/sim/worldfile"
	"callboard/worlds"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// testWorld loads a bundled world by its file name, or else the text of a world.
func testWorld(t testing.TB, source string) *worldfile.World {
	t.Helper()
	if data, err := worlds.Open(source); err == nil {
		source = string(data)
	}
	w, problems := worldfile.Load(func(name string) ([]byte, error) {
		if name == "test.world" {
			return []byte(source), nil
		}
		return worlds.Open(name)
	}, "test.world")
	if w == nil {
		t.Fatal(problems)
	}
	return w
}

func in(w *worldfile.World) *scenario.Scenario {
	return &scenario.Scenario{Config: config.Default(), World: w, Open: scenario.ReadFile}
}

func runAll(t testing.TB, c Config) ([]Result, string) {
	t.Helper()
	e, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	results, err := collect(t, e)
	if err != nil {
		t.Fatal(err)
	}
	return results, strings.Join(e.Warnings(), "\n")
}

func collect(t testing.TB, s *Sweep) (results []Result, err error) {
	err = s.Run(t.Context(), func(r Result) error {
		results = append(results, r)
		return nil
	})
	return results, err
}

func TestSameResultsAtAnyJobs(t *testing.T) {
	c := Config{Scenario: in(testWorld(t, "cave.world")), Seeds: []uint64{1, 2, 3, 4}, Duration: 10 * time.Second, Wander: true, Scatter: true,
		Rules: judge.Rule{}.Rules([]string{"nearest.distance < 3"}, nil), Measures: []Measure{{Name: "clearance", Expression: "laser.min"}}}
	want, warnings := runAll(t, c)
	if want[0].Digest == want[1].Digest || warnings != "" {
		t.Fatalf("results %v, warnings %q", want, warnings)
	}
	for i := range 20 {
		c.Jobs = 1 + i%5
		got, _ := runAll(t, c)
		if diff := cmp.Diff(want, got, cmpopts.IgnoreFields(Result{}, "Took", "broken")); diff != "" {
			t.Fatalf("%d jobs: %s", c.Jobs, diff)
		}
	}
	c.Rules, c.Measures, c.Seeds = nil, nil, c.Seeds[3:]
	if got, _ := runAll(t, c); got[0].Digest != want[3].Digest {
		t.Error("the digest depends on the rules or on other seeds")
	}
}

// parked has two robots 3 m apart. Only b has odometry, which starts at 0.
const parked = `include "rover.inc"
rover ( name "a" pose [ 1 0 0 0 ] )
position ( name "b" pose [ 4 0 0 0 ] localization "odom" )`

func TestVerdicts(t *testing.T) {
	for _, c := range []struct{ never, eventually, robot, want string }{
		{"pose.x>5", "pose.x>0", "", "pass  "},
		{"pose.x>3&&time>0.45", "", "", "fail b 0.5"},
		{"pose.x>3", "", "a", "pass  "},
		{"", "pose.x>3", "", "fail a 1"},
		{"", "pose.x>3&&time>=1", "b", "pass  "},
		{"nearest.distance<4&&time>=1", "", "b", "fail b 1"},
		{"laser.min<9&&time>=1", "", "", "fail a 1"},
		{"laser.min<9", "", "b", "error  1"},
	} {
		got, warnings := runAll(t, Config{Scenario: in(testWorld(t, parked)), Seeds: []uint64{1, 2}, Duration: time.Second,
			Rules: judge.Rule{Robots: strings.Fields(c.robot)}.Rules(strings.Fields(c.never), strings.Fields(c.eventually)), Robots: strings.Fields(c.robot)})
		r := got[0]
		if string(r.Outcome)+" "+r.Robot+" "+r.Moment() != c.want || strings.Contains(warnings, "no difference") == (r.Outcome == Error) {
			t.Errorf("%v: got %+v, warnings %q", c, r, warnings)
		}
	}
}

func TestMeasureStatistics(t *testing.T) {
	for text, want := range map[string]*judge.Statistics{
		"pose.x":                        {Min: 1, Mean: 2.5, Max: 4, Last: 2.5, Count: 20},
		"pose.x > 3":                    {Min: 0, Mean: 0.5, Max: 1, Last: 0.5, Count: 20},
		"time":                          {Min: 0.1, Mean: 0.55, Max: 1, Last: 1, Count: 20},
		"nearest.distance":              {Min: 3, Mean: 3, Max: 3, Last: 3, Count: 20},
		"moved(0.5)":                    {Min: 0, Mean: 0, Max: 0, Last: 0, Count: 10, Skipped: 0.5},
		"elapsed(laser.min < 100)":      {Min: 0, Mean: 0, Max: 0, Last: 0, Count: 10},
		"moved(0.5) + nearest.distance": {Min: 3, Mean: 3, Max: 3, Last: 3, Count: 10, Skipped: 0.5},
		"robot":                         nil,
	} {
		got, _ := runAll(t, Config{Scenario: in(testWorld(t, parked)), Seeds: []uint64{1}, Duration: time.Second, Measures: []Measure{{Name: "m", Expression: text}}})
		if diff := cmp.Diff(want, got[0].Measures["m"], cmpopts.EquateApprox(0, 1e-9)); diff != "" {
			t.Errorf("%s: %s", text, diff)
		}
	}
}

func TestScatterAvoidsBodiesAndTheirInsides(t *testing.T) {
	file := testWorld(t, "warehouse.world")
	for seed := range uint64(3) {
		w, _ := sim.New(sim.Config{World: file})
		if err := newFloor(w).scatter(w, seed); err != nil {
			t.Fatal(err)
		}
		for _, robot := range w.Robots() {
			if robot.Pose() == robot.Spec().Pose {
				t.Fatalf("%s was not moved", robot.Name())
			}
			for _, m := range w.Models() {
				at, size := m.Global().Sub(robot.Global()), m.Spec().Size
				if m != robot && m.Parent() == nil && m.Spec().Obstacle && math.Hypot(max(math.Abs(at.X)-size.X/2, 0), max(math.Abs(at.Y)-size.Y/2, 0)) < 0.3 {
					t.Fatalf("seed %d: %s touches %s", seed, robot.Name(), m.Name())
				}
			}
		}
	}
}

func TestDigestCoversEveryBeam(t *testing.T) {
	seen := map[string]bool{}
	for beam := range 11 {
		var d digest
		scan := &iface.RangerDataRange{Ranges: make([]float64, 11)}
		scan.Ranges[beam] = 1
		d.add(0, player.Reading{Device: &player.Device{}, Payload: scan})
		seen[d.sum()] = true
	}
	if len(seen) != 11 {
		t.Errorf("11 scans have %d digests", len(seen))
	}
}

func TestReportsKeepTextAsText(t *testing.T) {
	measures := []Measure{{Name: "-x", Expression: "-x"}}
	results := []Result{{Outcome: Fail, Robot: "=1+1", Message: `a < "b", ]]> &`, Stderr: "\x1b[1m</failure>\x00", Measured: Measured{Measures: map[string]*judge.Statistics{"-x": {Min: -2}}}}}
	var b bytes.Buffer
	NewCSV(&b).Write(results[0].Cells(&Config{Scenario: in(nil), Measures: measures}))
	rows, err := csv.NewReader(&b).ReadAll()
	if err != nil || rows[0][7] != "'-x.min" || !slices.Equal(rows[1][4:8], []string{"'=1+1", "", results[0].Message, "-2"}) {
		t.Errorf("CSV: %q, %v", rows, err)
	}
	WriteJUnit(&b, "<world>", measures, results)
	var report struct {
		Failure junitProblem `xml:"testsuite>testcase>failure"`
	}
	if err := xml.Unmarshal(b.Bytes(), &report); err != nil || report.Failure != (junitProblem{Fail, results[0].Message, `stderr: \x1b[1m</failure>\x00`}) {
		t.Errorf("JUnit: %s, %v", &b, err)
	}
}

func FuzzParseSeeds(f *testing.F) {
	for text, want := range map[string][]uint64{"7,1-3, 2": {1, 2, 3, 7}, "": nil, "3-1": nil, "-1": nil, "0-18446744073709551615": nil} {
		if got, _ := ParseSeeds(text); !slices.Equal(got, want) {
			f.Errorf("%q: got %v, want %v", text, got, want)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if seeds, err := ParseSeeds(text); (err == nil) != (len(seeds) > 0) || len(seeds) > maxSeeds || !slices.IsSorted(seeds) {
			t.Errorf("%d seeds, %v", len(seeds), err)
		}
	})
}

// BenchmarkWander alternates trials with the bare simulator, which has the same
// wanderers and sensors, and reports the ratio of their speeds.
func BenchmarkWander(b *testing.B) {
	plain := Config{Scenario: in(testWorld(b, "warehouse.world")), Seeds: []uint64{1}, Duration: 20 * time.Second, Wander: true}
	judged := plain
	judged.Rules, judged.Measures = judge.Rule{}.Rules([]string{"nearest.distance < 0.3"}, nil), []Measure{{Name: "clearance", Expression: "laser.min"}}
	b.Run("plain", func(b *testing.B) { compareWithBare(b, plain) })
	b.Run("judged", func(b *testing.B) { compareWithBare(b, judged) })
}

func compareWithBare(b *testing.B, c Config) {
	var bare, trials time.Duration
	steps := 0
	for b.Loop() {
		began := time.Now()
		w, _ := sim.New(sim.Config{World: c.Scenario.World, Seed: 1})
		wanderers, robots := sim.NewWanderers(w, 1), w.Robots()
		for _, robot := range robots {
			for _, ranger := range robot.Rangers() {
				ranger.Subscribe()
			}
		}
		for ; w.Time() < c.Duration; steps += len(robots) {
			wanderers.Drive()
			w.Step()
		}
		bare += time.Since(began)
		results, _ := runAll(b, c)
		trials += results[0].Took
	}
	b.ReportMetric(100*bare.Seconds()/trials.Seconds(), "%-of-bare")
	b.ReportMetric(float64(steps)/trials.Seconds(), "robot-steps/s")
}

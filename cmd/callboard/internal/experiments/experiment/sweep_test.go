package experiment

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/sim"

	"github.com/google/go-cmp/cmp"
)

func caveSweep(t testing.TB) Config {
	return Config{Scenario: in(testWorld(t, "cave.world")), Seeds: []uint64{1, 2}, Duration: 2 * time.Second, Wander: true, Jobs: 3}
}

func TestSweepEqualsItsSingleRuns(t *testing.T) {
	c := caveSweep(t)
	c.Teams = []int{1, 3, 6}
	c.Vary = []Variable{{"A", []string{"y", "x"}}}
	results, _ := runAll(t, c)
	var names []string
	for _, r := range results {
		names = append(names, r.Name())
	}
	if len(names) != 12 || !slices.Equal(names[1:5], []string{"team=1 A=y seed 2", "team=1 A=x seed 1", "team=1 A=x seed 2", "team=3 A=y seed 1"}) {
		t.Fatalf("order: %q", names)
	}
	for index, teams := range map[int][]int{1: {1}, 5: nil, 11: {6}} { // the world has three robots
		single := caveSweep(t)
		single.Seeds = []uint64{2}
		single.Teams = teams
		if alone, _ := runAll(t, single); alone[0].Digest != results[index].Digest {
			t.Errorf("%s differs from a run by itself", names[index])
		}
	}
}

func TestTeamCopiesTheFirstRobot(t *testing.T) {
	file := testWorld(t, `
model ( name "a" pose [ -5 -5 0 0 ] )
model ( name "b" pose [ 5 5 0 0 ] )
model ( name "bot3" pose [ 5 -5 0 0 ] )
position ( name "bot1" ranger ( sensor ( samples 1 ) ) )
position ( name "scout" pose [ 2 0 0 0 ] )`)
	for size, want := range map[int][]string{
		1: {"a", "b", "bot3", "bot1", "bot1.ranger:0"},
		4: {"a", "b", "bot3", "bot1", "bot1.ranger:0", "scout", "bot2", "bot2.ranger:0", "bot4", "bot4.ranger:0"},
	} {
		team, _ := withTeam(file, size)
		var names []string
		for _, m := range team.All() {
			names = append(names, m.Name)
		}
		if diff := cmp.Diff(want, names); diff != "" {
			t.Errorf("team of %d: %s", size, diff)
		}
	}
	if len(file.All()) != 6 {
		t.Error("the original world has changed")
	}
}

func TestOnlyCopiesAreScattered(t *testing.T) {
	e, err := newExperiment(caveSweep(t), 40)
	if err != nil {
		t.Fatal(err)
	}
	w, _ := sim.New(sim.Config{World: e.config.world})
	if err := e.floor.scatter(w, 1); err != nil {
		t.Fatal(err)
	}
	robots := w.Robots()
	for i, m := range robots {
		if stays := m.Global() == m.Spec().Pose; stays != (i < 3) {
			t.Errorf("%s is at %v", m.Name(), m.Global())
		}
		for _, other := range robots[:i] {
			if math.Hypot(m.Global().X-other.Global().X, m.Global().Y-other.Global().Y) < 0.5 {
				t.Errorf("%s touches %s", m.Name(), other.Name())
			}
		}
	}
}

func TestSweepEndsEarly(t *testing.T) {
	broken := errors.New("broken pipe")
	for _, want := range []error{context.Canceled, broken} {
		c := caveSweep(t)
		c.Seeds, _ = ParseSeeds("1-10000")
		c.Teams = []int{1, 2}
		s, err := New(c)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		var seeds []uint64
		err = s.Run(ctx, func(r Result) error {
			seeds = append(seeds, r.Seed)
			if len(seeds) == 5 && want == broken {
				return broken
			}
			if len(seeds) == 5 {
				cancel()
			}
			return nil
		})
		cancel()
		share, finished, _ := s.Progress()
		if err != want || !slices.IsSorted(seeds) || share <= 0 || share > 0.5 {
			t.Errorf("%v: got %v, seeds %v, progress %v", want, err, seeds, share)
		}
		if want == context.Canceled && int(finished) != len(seeds) {
			t.Errorf("%d runs finished, but %d were passed on", finished, len(seeds))
		}
	}
}

func TestWarnsOfAVariableWithoutEffect(t *testing.T) {
	c := &Config{Scenario: &scenario.Scenario{Config: &config.Config{}}, Controller: "drive", Vary: []Variable{{"USED", []string{"1", "2"}}, {"UNUSED", []string{"a", "b", "c"}}}}
	w := newWarnings(c, nil)
	for i := range 6 {
		combination := combinationAt(c.Axes(), i)
		w.add(&Experiment{}, &Result{Outcome: Pass, Combination: combination, Digest: combination[0].Value})
	}
	if got := w.list(); len(got) != 1 || !strings.HasPrefix(got[0], "--vary UNUSED made no difference") {
		t.Errorf("warnings: %q", got)
	}
}

func FuzzParseVariable(f *testing.F) {
	for _, text := range []string{"A=1,2", "A=-1,_1", "A=a/b,a b,a_b", "A=", "A=1,1", "=1", "team=1", "A=../x,=1+1"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		v, err := ParseVariable(text)
		if err != nil {
			return
		}
		labels := map[string]bool{}
		for _, value := range v.Values {
			if again, err := ParseVariable(v.Name + "=" + value); err != nil || !slices.Equal(again.Values, []string{value}) {
				t.Errorf("a repeat command would give %q as %q, %v", value, again.Values, err)
			}
			label := Combination{{v.Name, value}}.fileLabel()
			if labels[label] || strings.ContainsAny(label, `/\= `) || len(label) > 100 {
				t.Errorf("%q has the file label %q", value, label)
			}
			labels[label] = true
		}
	})
}

package mutanttest

import (
	"fmt"
	"slices"
	"testing"
)

func TestSamplesCoverEveryMutant(t *testing.T) {
	const catchable = 25
	mutants := []Mutant{{Rule: "survivor", Survives: "it changes only times"}}
	for i := range catchable {
		mutants = append(mutants, Mutant{Rule: fmt.Sprint(i)})
	}
	seen := map[string]bool{}
	for seed := range uint64(100) {
		s := sample{oneIn: 10, seed: seed}
		drawn := s.draw(mutants)
		if len(drawn) < 2 || len(drawn) > 3 {
			t.Fatalf("%+v drew %v; expected 2 or 3 mutants", s, drawn)
		}
		if again := s.draw(mutants); !slices.Equal(drawn, again) {
			t.Fatalf("%+v drew %v, and then %v", s, drawn, again)
		}
		for _, m := range drawn {
			seen[m.Rule] = true
		}
	}
	if len(seen) != catchable || seen["survivor"] {
		t.Errorf("drew %v; expected all but the survivor", seen)
	}
}

func TestParseSample(t *testing.T) {
	if got, err := parseSample("40,7"); err != nil || got != (sample{oneIn: 40, seed: 7}) {
		t.Errorf("got %+v, %v", got, err)
	}
	for _, text := range []string{"40", "0,7", "-1,7", "x,7", "40,7x"} {
		if got, err := parseSample(text); err == nil {
			t.Errorf("%q was read as %+v", text, got)
		}
	}
}

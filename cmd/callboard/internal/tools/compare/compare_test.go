package main

import (
	"math"
	"slices"
	"strings"
	"testing"

	"callboard/internal/testing/systemtest"
)

// The ratio is the median of each round's ratio, so a slow round of both builds cancels.
func TestTable(t *testing.T) {
	var results table
	for _, round := range [][2]float64{{10, 5}, {100, 70}, {20, 8}, {4, 8}, {math.NaN(), 1}} {
		results.add("a", round[0], round[1])
		results.add("b", math.NaN(), round[1])
	}
	for asJSON, want := range map[bool]string{
		false: "a 15.00 8.00 0.60 0.40 to 2.00 b - - - not measured",
		true:  `{"name":"a","ref":[10,100,20,4],"tree":[5,70,8,8],"ratios":[0.5,0.7,0.4,2]}`,
	} {
		var out strings.Builder
		if err := results.print(&out, asJSON); err != nil || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("got %v and\n%s\nwant %s", err, &out, want)
		}
	}
}

func TestOrderAlternatesAndSidesDoNot(t *testing.T) {
	var results table
	var order []string
	for _, treeFirst := range []bool{false, true} {
		err := pair{build{program: "r"}, build{program: "tt"}, treeFirst}.inTurn(&results, "a", func(b build) (float64, error) {
			order = append(order, b.program)
			return float64(len(b.program)), nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if got := strings.Join(order, " "); got != "r tt tt r" || !slices.Equal(results[0].Ratios, []float64{2, 2}) {
		t.Errorf("order %s with ratios %v", got, results[0].Ratios)
	}
}

func TestBadArguments(t *testing.T) {
	systemtest.Program(t, "git")
	for only, want := range map[string]string{"sim,fast": `unknown part "fast"`, "sim": "no-such-commit"} {
		if err := compare(t.Context(), "no-such-commit", only, 1, new(table)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("--only %s: %v, want %s", only, err, want)
		}
	}
}

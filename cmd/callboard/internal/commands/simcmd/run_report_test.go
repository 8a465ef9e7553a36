package simcmd

import (
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/experiments/experiment"
)

func TestSharesAreRoundedButNotToAllOrNone(t *testing.T) {
	for _, c := range []struct {
		passed, runs, percent int
		rate                  string
	}{
		{2, 3, 67, "0.67"}, {1, 3, 33, "0.33"}, {999, 1000, 99, "0.99"}, {1, 1000, 1, "0.01"}, {3, 3, 100, "1.00"}, {0, 3, 0, "0.00"},
	} {
		percent := cmdresults.RoundedPercent(c.passed, c.runs)
		rate := cmdresults.PassRateText(&experiment.Summary{Passed: c.passed, Runs: c.runs})
		if percent != c.percent || !strings.HasPrefix(string(rate), c.rate) {
			t.Errorf("got %d %% and %s, want %+v", percent, rate, c)
		}
	}
	if got := cmdresults.TableText(experiment.Cell{Name: "x.skipped", Value: new(0.9999)}); got != "99.9 %" {
		t.Errorf("got %s for nearly all samples", got)
	}
}

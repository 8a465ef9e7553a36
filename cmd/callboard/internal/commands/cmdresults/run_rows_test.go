package cmdresults

import (
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
)

func TestCSVWithoutRowsHasAHeader(t *testing.T) {
	var out strings.Builder
	rows := NewResultRows(&cmdutil.Env{Stdout: &out}, false, true)
	if err := rows.End([]experiment.Cell{{Name: "seed"}, {Name: "speed"}}); err != nil {
		t.Fatal(err)
	}
	if got := out.String(); got != "seed,speed\n" {
		t.Errorf("got %q; expected only the header", got)
	}
}

package cmdutil

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestTable(t *testing.T) {
	made := Table{Headings: []string{"NAME", "N", "WHAT"}, Right: Numbers(1)}
	made.Add("b", "7", "one two")
	made.Add("ä", "1000", "-")
	var aligned, piped, lines strings.Builder
	made.Print(&aligned, Style{}, 0)
	made.printTabs(&piped)
	made.Lines(&lines, "thing")
	for _, c := range [][2]string{
		{aligned.String(), "NAME     N  WHAT\nb        7  one two\nä     1000  -\n"},
		{piped.String(), "NAME\tN\tWHAT\nb\t7\tone two\nä\t1000\t-\n"},
		{lines.String(), "thing b n=7 what=\"one two\"\nthing ä n=1000 what=-\n"},
	} {
		if diff := cmp.Diff(c[1], c[0]); diff != "" {
			t.Error(diff)
		}
	}
}

func TestTableFits(t *testing.T) {
	made := Table{Headings: []string{"NAME", "N", "EMPTY", "M", "WHAT"}, Right: Numbers(1, 3), Spare: []int{3, 2}}
	made.Add("r10", "7", "-", "123456", "a text that is rather long")
	made.Add("r2", "1000", "-", "1", "-")
	made.Sort()
	for _, c := range []struct {
		width int
		want  string
		left  []string
	}{
		{0, "NAME     N  EMPTY       M  WHAT\nr2    1000  -           1  -\nr10      7  -      123456  a text that is rather long\n", nil},
		{51, "NAME     N       M  WHAT\nr2    1000       1  -\nr10      7  123456  a text that is rather long\n", []string{"EMPTY"}},
		{30, "NAME     N  WHAT\nr2    1000  -\nr10      7  a text that is …\n", []string{"EMPTY", "M"}},
		{10, "NAME     …\nr2    …\nr10      …\n", []string{"EMPTY", "M"}},
	} {
		var out strings.Builder
		left := made.Print(&out, Style{}, c.width)
		if diff := cmp.Diff(c.want, out.String()) + cmp.Diff(c.left, left); diff != "" {
			t.Errorf("%d characters: %s", c.width, diff)
		}
	}
}

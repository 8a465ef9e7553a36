package wiretest

import (
	"strings"
	"testing"
)

func TestCompare(t *testing.T) {
	pinned := []string{"1 bool A", "2 bool B", "3 retired C", "3.1 text D"}
	for current, want := range map[string]string{
		"1 bool A,2 bool Renamed":    "",
		"1 bool A,2 bool B,4 text E": "4 text E",
		"1 bool B,2 bool A":          "A was renumbered from 1 to 2",
		"1 bool A":                   `"2 bool B" is gone`,
		"1 bool A,2 text B":          "changed to text",
		"1 bool A,2 bool B,3 bool E": "E reuses the retired number 3",
	} {
		added, problems := compare(pinned, strings.Split(current, ","))
		if got := strings.Join(append(added, problems...), ";"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q; expected %q", current, got, want)
		}
	}
}

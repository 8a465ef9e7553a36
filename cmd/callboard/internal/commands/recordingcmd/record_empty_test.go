package recordingcmd

import (
	"strings"
	"testing"

	"callboard/bridge/node"
)

func TestAwayReasonNamesTheMostCommonCause(t *testing.T) {
	const awaited = "button: awaited: it is declared, but no program publishes it"
	for _, test := range []struct {
		name   string
		robots []string // name and cause
		want   int      // index in robots
	}{
		{"same cause", []string{awaited, "r0: connection refused", "r1: connection refused"}, 1},
		{"different addresses", []string{awaited, "r0: dial cave:6665: refused", "r1: dial [::1]:6666: refused"}, 1},
		{"own names", []string{awaited, "a: robot a has no data", "b: robot b has no data"}, 1},
		{"tie", []string{awaited, "r0: connection refused"}, 0},
		{"unknown causes", []string{"r0", "r1", "r2: connection refused"}, 2},
		{"no cause", []string{"r0", "r1"}, 0},
	} {
		away := make([]node.Robot, len(test.robots))
		for i, text := range test.robots {
			name, cause, _ := strings.Cut(text, ": ")
			away[i].Robot.Robot = name
			away[i].Error = cause
		}
		want := "such as " + test.robots[test.want]
		if got := awayReason(away); !strings.HasSuffix(got, want) {
			t.Errorf("%s: %q; want the ending %q", test.name, got, want)
		}
	}
}

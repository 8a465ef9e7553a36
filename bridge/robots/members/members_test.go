package members

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestRoutesAndWitnesses(t *testing.T) {
	n := Network{
		Self: "a", Neighbours: []string{"b", "d"}, Reachable: []string{"b", "c", "d"},
		Links: map[string][]string{"a": {"b"}, "b": {"a", "c"}, "c": {"b", "d", "e"}, "d": {"c"}, "e": {"c"}},
	}
	if diff := cmp.Diff(map[string]Route{"b": {"b"}, "c": {"b", "c"}, "d": {"d"}}, n.Routes()); diff != "" {
		t.Error(diff)
	}
	for route, want := range map[string]string{"b c": "c ", "x c": "c ", "x": "a x", "b c e f": "c e"} {
		if witness, lost := n.Witness(strings.Fields(route)); witness+" "+lost != want {
			t.Errorf("%s: got %q and %q, want %q", route, witness, lost, want)
		}
	}
}

func TestJudge(t *testing.T) {
	for name, tt := range map[string]struct {
		census Census
		lost   string
		want   Verdict
	}{
		"configured":          {Census{Robots: map[string]Presence{"r1": {}}}, "", Keep},
		"removed":             {Census{}, "", Drop},
		"not found yet":       {Census{FindsRobots: true}, "", Keep},
		"in another world":    {Census{FindsRobots: true, Robots: map[string]Presence{"r1": {World: "yard"}}}, "", Drop},
		"without a pose":      {Census{Robots: map[string]Presence{"r1": {Poseless: true}}}, "", DropPose},
		"neighbour is down":   {Census{Neighbours: []string{"b"}}, "b", Keep},
		"neighbour removed":   {Census{Neighbours: []string{"c"}}, "b", Drop},
		"ad hoc, not in view": {Census{FindsNeighbours: true}, "b", Keep},
	} {
		if got := tt.census.Judge(Member{Robot: "r1", Broker: "b", HasPose: true}, tt.lost); got != tt.want {
			t.Errorf("%s: got %d, want %d", name, got, tt.want)
		}
	}
}

package mainjob

import (
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/node"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
)

func TestBrokersNameAListThatCameTooLate(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		row := r.Row(r.Player(&rig.Robot{}).Table("r0"), "")
		source := row[0]
		edge := row[1]
		edge.AwaitRobots(1)
		expect := func(robots int, unlisted ...string) {
			t.Helper()
			var listed []node.Robot
			r.Must(r.GetJSON(edge.URL+"/api/robots", &listed))
			for _, what := range []string{"robots", "subscriptions"} {
				expectLateBrokers(t, edge, what, robots == 0)
			}
			source.Cable.SetPath(edge.Cable, memnet.Path{})
			time.Sleep(5 * time.Second)
			var brokers []node.Broker
			r.Must(r.GetJSON(edge.URL+"/api/brokers", &brokers))
			if len(listed) != robots || !slices.Equal(brokers[1].Unlisted, unlisted) {
				t.Errorf("%d robots, and %v is unlisted; want %d and %v", len(listed), brokers[1].Unlisted, robots, unlisted)
			}
		}
		expect(1)
		source.Cable.SetPath(edge.Cable, memnet.Path{Delay: 1200 * time.Millisecond})
		expect(0, "robots", "subscriptions")
		expect(1)
	})
}

// expectLateBrokers checks that both forms of a list name b0 if it is late, and no broker otherwise.
func expectLateBrokers(t *testing.T, edge *rig.Broker, what string, isLate bool) {
	t.Helper()
	r := rig.Of(t)
	want := ""
	if isLate {
		want = "b0"
	}
	answer, err := r.HTTP().Get(edge.URL + "/api/" + what)
	r.Must(err)
	r.Must(answer.Body.Close())
	if got := answer.Header.Get("Callboard-Unlisted"); got != want {
		t.Errorf("the header of /api/%s is %q, expected %q", what, got, want)
	}
	list, unlisted, err := r.Client(edge).ListPartial(t.Context(), what)
	r.Must(err)
	if strings.Join(unlisted, ",") != want || list[0] != '[' {
		t.Errorf("the list of %s is %s without %v, expected an array without %q", what, list, unlisted, want)
	}
}

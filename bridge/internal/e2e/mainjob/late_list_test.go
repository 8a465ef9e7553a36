package mainjob

import (
	"slices"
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
		expect(0, "robots")
		expect(1)
	})
}

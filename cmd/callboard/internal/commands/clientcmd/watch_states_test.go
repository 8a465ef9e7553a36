package clientcmd

import (
	"strings"
	"testing"

	"callboard/bridge/node"
	"callboard/bridge/robots"
	callboard "callboard/clients/go"

	"github.com/google/go-cmp/cmp"
)

func TestStateBatchKeepsEachRobotsOrder(t *testing.T) {
	batch := newStateBatch()
	for _, text := range []string{"a,away,", "a,up,", "b,away,", "c,up,", "b,up,", "c,away,", "a,away,laser:0", "b,away,laser:0"} {
		fields := strings.Split(text, ",")
		event := &callboard.Robot{}
		event.Robot.Robot = fields[0]
		event.State = fields[1]
		event.Device = fields[2]
		batch.add(event)
	}
	want := []string{"2 robots are away: a, b", "3 robots are up: a, b, c", "robot c is away", "device laser:0 of 2 robots is away: a, b"}
	if diff := cmp.Diff(want, batch.takeLines()); diff != "" {
		t.Errorf("lines (-want +got):\n%s", diff)
	}
	if lines := batch.takeLines(); lines != nil {
		t.Errorf("repeated %q", lines)
	}
}

func TestTotalIsNoNewsForRobotsWithoutDevice(t *testing.T) {
	list := []node.Robot{{Robot: robots.Robot{Robot: "r0"}}, {Robot: robots.Robot{Robot: "r1"}}, {Robot: robots.Robot{Robot: "oven"}}}
	total := newRobotTotal(nil)
	total.noteBlindness([]callboard.BlindCause{{Cause: "no_device", Robots: []string{"oven"}}})
	for reported, want := range []bool{true, true, false, false} {
		if _, got := total.update(list, reported); got != want {
			t.Errorf("after reporting %d robots, news is %v, want %v", reported, got, want)
		}
	}
}

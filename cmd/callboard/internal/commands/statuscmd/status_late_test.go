package statuscmd

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/node"
	"callboard/cmd/callboard/internal/commands/cmdutil"
)

func TestStatusWarnsOfAMissingListOfRobots(t *testing.T) {
	for _, pattern := range []string{"", "r1"} {
		answers := lists{
			Brokers: json.RawMessage(`[
				{"id": "b1", "source": "s1", "robots": 1},
				{"id": "slow", "source": "s3", "url": "ws://slow/ws", "robots": 12, "unlisted": ["robots", "subscriptions"]}]`),
			Robots:        json.RawMessage(`[{"robot": "r1", "broker": "b1"}]`),
			Subscriptions: json.RawMessage(`[]`),
		}
		if err := answers.keep(pattern); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		env := &cmdutil.Env{Stdout: &out, Getenv: func(string) string { return "" }}
		if err := printStatus(env, answers, shown{robots: pattern != ""}); err != nil {
			t.Fatal(err)
		}
		const want = `warning slow problem="its robots and subscriptions are missing, because it did not list them in time; use --broker ws://slow/ws"`
		if got := out.String(); !strings.Contains(got, want) || strings.Count(got, "\nwarning ") != 1 {
			t.Errorf("pattern %q: want only %s in\n%s", pattern, want, got)
		}
	}
}

func TestALinkShowsTheBacklogOfItsOtherEnd(t *testing.T) {
	brokers := []node.Broker{
		{ID: "edge", Neighbours: []node.Neighbour{{ID: "source", Up: true}}},
		{ID: "source", Neighbours: []node.Neighbour{{ID: "edge", Up: true, Waiting: 4_400_000}}},
	}
	rows := linkTable(brokers, time.Now()).Rows
	if len(rows) != 1 || !slices.Contains(rows[0], cmdutil.Size(4_400_000)) {
		t.Errorf("the links are %v", rows)
	}
}

func TestALateAnswerDoesNotChangeARobotsRate(t *testing.T) {
	countsAt := func(asked, answered int64, readings uint64) *counts {
		var robot node.Robot
		robot.Readings = readings
		c := countsOf(network{robots: []node.Robot{robot}}, time.Unix(answered, 0))
		c.robotsAt = time.Unix(asked, 0)
		return c
	}
	got := countsAt(1, 3, 30).since(countsAt(0, 0, 0))
	if perSecond := number(got.Robots[0].Readings); perSecond != 30 {
		t.Errorf("%g readings a second, want 30", perSecond)
	}
}

package statuscmd

import (
	"encoding/json"
	"strings"
	"testing"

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

package viewer

import (
	"encoding/json"
	"strings"
	"testing"

	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/scenarios/scenario"
)

func TestResultsOfALaterClockAreOnTheTimeline(t *testing.T) {
	source := sawtooth(t)
	source.Survey.First = 0 // as if another world began 1000 s lower
	source.Survey.Skew = 1000
	source.Survey.ClockOffsets = map[string]float64{source.Survey.Robots[0].Name: 1000}
	sources := []replay.Source{source}
	r, err := replay.New(replay.Config{Sources: sources})
	if err != nil {
		t.Fatal(err)
	}
	defaults, err := scenario.Resolve(scenario.Inputs{})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ action, body, want string }{
		{"replay/found", `{"condition": "position.x > 8"}`, `"from":8.5,`},
		{"replay/plots", `{"expressions": ["position.x"]}`, `[8.5,8.5]`},
		{"replay/paths", `{}`, `[8.5,8.5,0]`},
	} {
		answer, err := New(r, sources, defaults).Actions()[c.action](t.Context(), []byte(c.body))
		if err != nil {
			t.Fatal(err)
		}
		if text, err := json.Marshal(answer); err != nil || !strings.Contains(string(text), c.want) {
			t.Errorf("%s: got %s and %v, want %s", c.action, text, err, c.want)
		}
	}
}

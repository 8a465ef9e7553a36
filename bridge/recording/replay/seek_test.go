package replay_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/internal/testing/studytest"

	"github.com/google/go-cmp/cmp"
)

// The same messages follow a seek whether or not the replay skips the chunks before it.
func TestSeekSkipsEarlierChunks(t *testing.T) {
	content := studytest.MCAP(studytest.Config{Seed: 2, Worlds: 1, Steps: 6000, StepsPerTrial: 1000})
	play := func(knowsChunks bool) (messages []string, bytes int64) {
		bubble(t, func(t *testing.T) {
			f, reader := studytest.Open(content)
			survey, err := f.Survey(t.Context(), nil)
			if err != nil {
				t.Fatal(err)
			}
			if !knowsChunks {
				survey.Chunks = []recording.Chunk{}
			}
			reader.Count.Store(0)
			g := start(t, replay.Config{Sources: []replay.Source{{File: f, Survey: survey}}, Speed: 1, From: replay.Point{Set: true, Seconds: 590}})
			g.foreign = true
			r := g.read(0, nil)
			passes(time.Minute)
			for _, m := range r.all() {
				messages = append(messages, fmt.Sprint(m))
			}
			bytes = reader.Count.Load()
		})
		return messages, bytes
	}
	want, whole := play(false)
	got, read := play(true)
	if !slices.Equal(got, want) || len(got) < 100 {
		t.Errorf("%d messages (-read +skipped):\n%s", len(got), cmp.Diff(want, got))
	}
	if read > whole/10 {
		t.Errorf("the replay has read %d bytes, and %d without its index", read, whole)
	}
}

package mainjob

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/recordingcmd"
	"callboard/cmd/callboard/internal/program"
	"callboard/cmd/callboard/internal/recordings/viewer"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/testing/commandtest"
)

// threeTrials has the timestamps 20 to 25, 2 to 12 and 0.1 to 6. In each, x is the trial's number.
// If it is rotated, one part ends with a trial and another within one, and the first part is named last.
func threeTrials(t *testing.T, name string, isRotated bool) []string {
	p := newPartedRecording(t, name, "lab/a")
	p.steps(200, 250, 1)
	if isRotated {
		p.rotate()
	}
	p.steps(20, 70, 2)
	if isRotated {
		p.rotate()
	}
	p.steps(71, 120, 2)
	p.reconnect(0)
	p.steps(1, 60, 3)
	files := p.end()
	return append(slices.Clone(files[1:]), files[0])
}

// awaitedOutput collects what is written, and calls done once that matches each pattern.
type awaitedOutput struct {
	patterns []string
	done     func()

	mu   sync.Mutex
	text strings.Builder
}

func (w *awaitedOutput) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.text.Write(p)
	if !slices.ContainsFunc(w.patterns, func(p string) bool { return !regexp.MustCompile(p).MatchString(w.text.String()) }) {
		w.done()
	}
	return len(p), nil
}

// expectView runs view until its stderr has matched each pattern.
func expectView(t *testing.T, files []string, flags string, want ...string) {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), commandtest.Patience)
	defer stop()
	stderr := &awaitedOutput{patterns: want, done: stop}
	env := &cmdutil.Env{Name: "callboard", Stdout: io.Discard, Stderr: stderr, Getenv: func(string) string { return "" }}
	program.Run(ctx, env, slices.Concat([]string{"view", "--once", "--speed", "max", "--listen", "127.0.0.1:0"}, files, strings.Fields(flags)))
	for _, pattern := range want {
		if !regexp.MustCompile(pattern).MatchString(stderr.text.String()) {
			t.Errorf("%s: got\n%swant %s", flags, stderr.text.String(), pattern)
		}
	}
}

func TestPlaybackOfLaterTrials(t *testing.T) {
	for name, isRotated := range map[string]bool{"whole.log": false, "parts.mcap": true, "old.log": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := threeTrials(t, name, isRotated)
			expectView(t, files, "", `finished: 212 messages`)
			expectView(t, files, "--from 6.5 --to 8", `finished: 16 messages`)
			expectView(t, files, "--from @2 --to @12", `finished: 101 messages`, `2 trials have @2\.000.*\+5\.010 in trial 2, \+16\.920 in trial 3`)
			expectView(t, files, "--from @11 --to @0.5", `finished: 16 messages`)
			expectView(t, files, "--from @1 --to @0.5", `ends before it begins`)
			expectView(t, files, "--from @26", `past the end of the run, which takes 20\.920 s`)
			expectView(t, files, "--from +16.92", `finished: 41 messages`)
		})
	}
}

func openTrials(t *testing.T, files []string) (*replay.Replay, []replay.Source) {
	env := &cmdutil.Env{Stdout: io.Discard, Stderr: io.Discard, Getenv: func(string) string { return "" }}
	r, sources, err := recordingcmd.OpenReplay(t.Context(), env, files, recordingcmd.NewPlayback(), false, nil)
	t.Cleanup(func() { recordingcmd.CloseRuns(sources) })
	if err != nil {
		t.Fatal(err)
	}
	return r, sources
}

func TestCueInLaterTrials(t *testing.T) {
	r, _ := openTrials(t, threeTrials(t, "parts.log", true))
	for timestamp, want := range map[float64]string{21: "1s", 5: "8.01s", 1: "15.92s"} {
		err := r.Cue(timestamp)
		if got := r.Progress().At.Round(time.Millisecond).String(); err != nil || got != want {
			t.Errorf("cue at %g: got %s and %v, want %s", timestamp, got, err, want)
		}
	}
	if r.Cue(30) == nil {
		t.Error("a timestamp that no trial has was accepted")
	}
}

func TestRestartOfOneWorldDelaysNoOther(t *testing.T) {
	p := newPartedRecording(t, "worlds.log", "one/a", "other/b")
	for step := range 100 {
		p.step(0, 1+step%50, 0)
		p.step(1, 3000+step, 0)
	}
	r, _ := openTrials(t, p.end())
	if err := r.Cue(307); err != nil || r.Progress().At.Round(time.Second) != 7*time.Second || r.Progress().Length.Round(time.Second) != 10*time.Second {
		t.Errorf("got %+v and %v, want 7 s of 10 s", r.Progress(), err)
	}
}

func TestViewMarksLaterTrials(t *testing.T) {
	r, sources := openTrials(t, threeTrials(t, "parts.log", true))
	defaults, err := scenario.Resolve(scenario.Inputs{})
	if err != nil {
		t.Fatal(err)
	}
	actions := viewer.New(r, sources, defaults).Actions()
	for _, c := range []struct{ action, body, want string }{
		{"replay/found", `{"condition": "position.x > 2"}`, `"marks":\[\{"robot":"a","from":15\.0\d*,"to":20\.9\d*,"count":60\}\]`},
		{"replay/plots", `{"expressions": ["position.x"]}`, `,2\],\[35\.0\d*,3\]`},
		{"replay/paths", `{}`, `\[40\.9\d*,3,0\]`},
	} {
		answer, err := actions[c.action](t.Context(), []byte(c.body))
		if err != nil {
			t.Fatal(err)
		}
		if text, err := json.Marshal(answer); err != nil || !regexp.MustCompile(c.want).Match(text) {
			t.Errorf("%s: got %s and %v, want %s", c.action, text, err, c.want)
		}
	}
}

func TestViewJudgesEachTrial(t *testing.T) {
	config := filepath.Join(t.TempDir(), "rules.toml")
	const rules = "[[rule]]\nname = 'arrives'\nwhen = 'position.x == 2'\nexpect = 'eventually'\n"
	if err := os.WriteFile(config, []byte(rules), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, isRotated := range []bool{false, true} {
		files := threeTrials(t, "day.log", isRotated)
		expectView(t, files, fmt.Sprint("--config ", config), `fail .*trial 1\)`, `pass .*trial 2\)`, `fail .*trial 3\)`)
	}
}

//go:build unix

package extensions

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/recordingcmd"
	"callboard/cmd/callboard/internal/experiments/clips"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"

	"github.com/google/go-cmp/cmp"
)

// TestRunQueryAndBrokerCutTheSameClips cuts clips in a run, from its recording, and in a broker
// that reads a fast replay of that.
func TestRunQueryAndBrokerCutTheSameClips(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		const record = "before = 1.5, after = 0.8, longest = 3"
		rules := commandtest.RecordingRule("wall", "time > 4 && time < 25 && laser.min < 0.9", record) + commandtest.RecordingRule("near", "time > 4 && time < 25 && nearest.distance < 5", record)
		// cut returns the readings of clips by their rule, robot and events.
		cut := func(files []clips.File) map[string][]string {
			all := map[string][]string{}
			for _, f := range files {
				c, readings := r.ReadClip(f.File)
				all[fmt.Sprintf("%s %s %.3f %q", c.Rule, c.Robot, c.Events, c.Notes)] = readings
			}
			return all
		}
		args := []string{"cave", "--wander", "--scatter", "--seeds", "3", "--duration", "30", "--never", "true", "--record-failures", r.Dir}
		plain, ran := runResults(t, args...)[0], runResults(t, append(args, "--config", rulesFile(t, rules))...)[0]
		want, kinds := cut(ran.Clips), map[string]bool{}
		for _, f := range ran.Clips {
			kinds[f.Rule] = true
			c, _ := r.ReadClip(f.File)
			r.Contains(f.File, "-seed-3-")
			r.Contains(r.CommandOutput("query", f.File, c.When, "--robot", f.Robot, "--trigger", "rising", "--json"), fmt.Sprintf(`"time":%g,`, f.Time))
		}
		if plain.Digest != ran.Digest || len(kinds) != 2 {
			t.Fatalf("digests %s and %s, with clips %v", plain.Digest, ran.Digest, ran.Clips)
		}

		file := rulesFile(t, rules)
		r.CommandOutput("query", ran.Recording, "--config", file)
		if entries, _ := os.ReadDir(filepath.Dir(file)); len(entries) != 1 {
			t.Errorf("query without --clips wrote %v", entries)
		}
		var queried recordingcmd.RuleRow
		lines := strings.Split(strings.TrimSpace(r.CommandOutput("query", ran.Recording, "--config", file, "--clips", "--json")), "\n")
		r.Must(json.Unmarshal([]byte(lines[len(lines)-1]), &queried))
		if diff := cmp.Diff(want, cut(queried.Clips)); diff != "" {
			t.Errorf("run and query differ: %.2000s", diff)
		}

		_, replay := r.Start("replay", ran.Recording, "--listen", "127.0.0.1:0", "--speed", "10")
		players := "[proximity]\nlateness = 10\n"
		for i := range 3 {
			players += fmt.Sprintf("[[player]]\nrobot = \"r%d\"\nworld = \"cave\"\naddress = %q\n", i, replay.Await(i+1, `player://(\S+) `))
		}
		b := r.Serve("a", "127.0.0.1:0", players+rules)
		var live []clips.File
		commandtest.Until(t, "the broker has written all clips", func() bool {
			paths, _ := filepath.Glob(filepath.Join(b.Dir, "clips", "*.mcap"))
			live = nil
			for _, path := range paths {
				live = append(live, clips.File{File: path})
			}
			return len(live) >= len(want)
		})
		if diff := cmp.Diff(want, cut(live)); diff != "" {
			t.Errorf("run and broker differ: %.2000s", diff)
		}
	})
}

func TestViewShowsTheOthersOfAClipAtItsEvent(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	const when = "time > 2 && neighbours(100) == 2"
	settings := "[robot.r2]\norigin = [1, 2, 3]\n" // which must not move r2 twice
	file := rulesFile(t, settings+commandtest.RecordingRule("all", when, "before = 1, after = 1")+`robots = ["r0"]`)
	ran := runResults(t, "cave", "--wander", "--duration", "4", "--config", file, "--never", "true", "--record-failures", r.Dir)[0]
	distance := func(recording string) (value float64) {
		out := r.CommandOutput("query", recording, "--config", file, when, "--robot", "r0", "--trigger", "rising", "--select", `d=distance_to("r2")`)
		_, err := fmt.Sscan(out[strings.Index(out, "d=")+2:], &value)
		r.Must(err)
		return value
	}
	if got, want := distance(ran.Clips[0].File), distance(ran.Recording); got != want {
		t.Errorf("r2 is %g m away in the clip, and %g m in the recording", got, want)
	}
	_, view := r.Start("view", ran.Clips[0].File, "--listen", "127.0.0.1:0")
	page := &commandtest.Reloadable{ReloadRig: r, URL: view.Await(1, `(?m)^(http\S+)\n`)}
	c := page.Client("")
	c.Subscribe("all", "r0", when+" && time < 2.15")
	c.State(1, "all", true)
}

func TestRunKeepsClipsWithinKeep(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	const keep = 300_000
	file := rulesFile(t, commandtest.RecordingRule("late", "time > 1 && position.speed >= 0", fmt.Sprint("before = 0.5, after = 0.5, keep = ", keep)))
	code, stdout, stderr := commandtest.RunProgram(t.Context(), "run", "cave", "--wander", "--scatter", "--seeds", "1-8", "--jobs", "4", "--duration", "2", "--config", file)
	entries, err := os.ReadDir(filepath.Join(filepath.Dir(file), "clips"))
	r.Must(err)
	total := int64(0)
	for _, e := range entries {
		info, err := e.Info()
		r.Must(err)
		total += info.Size()
		r.Contains(stdout, e.Name())
	}
	if code != 0 || total > keep || total < keep/2 || strings.Count(stdout, ".mcap") != len(entries) {
		t.Errorf("status %d, %d bytes in %d clips:\n%s", code, total, len(entries), stdout)
	}
	r.Contains(stderr, fmt.Sprintf("%d of the new clips were deleted", 8*3-len(entries)))
}

func TestRunRecordsTheControllersCommands(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	file := rulesFile(t, commandtest.RecordingRule("moves", "position.speed > 0.05", "after = 0.2"))
	ran := runResults(t, "cave", "--duration", "1", "--controller", blindController(t), "--config", file)[0]
	if c, _ := r.ReadClip(ran.Clips[0].File); c.Commands == 0 {
		t.Errorf("the clip has no commands: %+v", c)
	}
}

func TestClipsThatCannotBeWrittenAreReported(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	recording := runResults(t, "cave", "--duration", "1", "--never", "true", "--record-failures", r.Dir)[0].Recording
	unusable := rulesFile(t, commandtest.RecordingRule("a", "position.speed >= 0", `dir = "rules.toml/clips"`))
	for want, args := range map[string][]string{
		"run: rule a cannot write clips":   {"run", "cave", "--duration", "1", "--config", unusable},
		"query: rule a cannot write clips": {"query", recording, "--config", unusable, "--clips"},
		"larger than keep":                 {"query", recording, "--config", rulesFile(t, commandtest.RecordingRule("a", "position.speed >= 0", "keep = 10")), "--clips"},
		"--clips needs the rules":          {"query", recording, "true", "--clips"},
		"--clips needs a rule with record": {"query", recording, "--config", rulesFile(t, ""), "--never", "false", "--clips"},
	} {
		if code, _, stderr := commandtest.RunProgram(t.Context(), args...); code == 0 || !strings.Contains(stderr, want) {
			t.Errorf("%q exited with %d and %q, want %q", args, code, stderr, want)
		}
	}
}

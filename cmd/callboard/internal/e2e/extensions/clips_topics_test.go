//go:build unix

package extensions

import (
	"path/filepath"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

func TestClipOfABagKeepsTheRulesTopics(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	const bag = "../../../../../testdata/bags/topics.mcap"
	// The lift's last message is older than the clip's start.
	const when = `topic('lift').height > 1 && topic('cmd_vel').linear.x > 0.1 && position.speed < 0.01`
	file := rulesFile(t, commandtest.RecordingRule("stuck", when, "before = 1, after = 2"))
	r.CommandOutput("query", bag, "--config", file, "--clips")
	clip := filepath.Join(filepath.Dir(file), "clips", "stuck-r1-topics-at-106.000.mcap")
	matches := func(recording string) string {
		return r.CommandOutput("query", recording, when, "--select", `topic("lift")`, "--select", `topic("cmd_vel").linear.x`)
	}
	if got, want := matches(clip), matches(bag); got != want || !strings.Contains(got, `"forks"`) {
		t.Errorf("the clip matches\n%s\nand the bag\n%s", got, want)
	}
	_, view := r.Start("view", clip, "--listen", "127.0.0.1:0")
	page := &commandtest.Reloadable{ReloadRig: r, URL: view.Await(1, `(?m)^(http\S+)\n`)}
	c := page.Client("")
	c.Subscribe("stuck", "r1", when)
	c.State(1, "stuck", true)
}

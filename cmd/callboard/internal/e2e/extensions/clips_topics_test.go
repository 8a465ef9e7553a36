//go:build unix

package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestClipOfABagKeepsTheRulesTopics(t *testing.T) {
	r := newReloadRig(t)
	const bag = "../../testdata/bags/topics.mcap"
	// The lift's last message is older than the clip's start.
	const when = `topic('lift').height > 1 && topic('cmd_vel').linear.x > 0.1 && position.speed < 0.01`
	file := rulesFile(t, recordingRule("stuck", when, "before = 1, after = 2"))
	r.output("query", bag, "--config", file, "--clips")
	clip := filepath.Join(filepath.Dir(file), "clips", "stuck-r1-topics-at-106.000.mcap")
	matches := func(recording string) string {
		return r.output("query", recording, when, "--select", `topic("lift")`, "--select", `topic("cmd_vel").linear.x`)
	}
	if got, want := matches(clip), matches(bag); got != want || !strings.Contains(got, `"forks"`) {
		t.Errorf("the clip matches\n%s\nand the bag\n%s", got, want)
	}
	_, view := r.start("view", clip, "--listen", "127.0.0.1:0")
	page := &reloadable{reloadRig: r, url: view.await(1, `(?m)^(http\S+)\n`)}
	c := page.client("")
	c.subscribe("stuck", "r1", when)
	c.state(1, "stuck", true)
}

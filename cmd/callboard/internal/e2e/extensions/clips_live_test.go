//go:build unix

package extensions

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func TestClipHasCommandsAndSurvivesReloadAndShutdown(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	players := r.Players()[0]
	b := r.Serve("a", "127.0.0.1:0", players+commandtest.RecordingRule("moves", "position.speed > 0.05", "before = 600, after = 600"))
	drive := func(events int) {
		b.Shows("/api/robots", `"state":"clear"`, true)
		r.CommandOutput("send", "r0", "velocity", "0.1", "--broker", b.URL)
		b.Shows("/metrics", fmt.Sprintf(`rule_events_total\S+ %d\n`, events), true)
		r.CommandOutput("send", "r0", "stop", "--broker", b.URL)
	}
	drive(1)
	b.Reload(players + commandtest.RecordingRule("moves", "position.speed > 0.05", "before = 600, after = 500"))
	first := b.Clip(1)
	r.Contains(r.CommandOutput("check", first), "a clip of rule moves (position.speed > 0.05) on r0", "with 2 commands", "with its world: cave.plan.json",
		"of 600 s before the event: there were no earlier readings", "of 600 s after the event: the rules were reloaded")
	b.Shows("/metrics", `clips_incomplete_total\{rule="moves"\} 1\n`, true)
	if b.Metric("clips_memory_bytes") == 0 {
		t.Error("the buffer is not counted")
	}

	drive(2)
	r.Must(b.Process.Signal(syscall.SIGTERM))
	r.Must(b.Process.Wait())
	r.Contains(r.CommandOutput("check", b.Clip(2)), "with 4 commands", "of 500 s after the event: the broker stopped")

	c, _ := r.ReadClip(first)
	_, view := r.Start("view", first, "--listen", "127.0.0.1:0")
	page := &commandtest.Reloadable{ReloadRig: r, URL: view.Await(1, `(?m)^(http\S+)\n`)}
	view.Await(1, fmt.Sprintf("paused at %.3f s, where rule moves became true for r0", c.Events[0]))
	page.Shows("/api/replay", `"playing":false`, true)
}

func TestClipsOfAPublishedRobotAndAnUnusableFolder(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		r.WriteFile("file", "")
		b := r.Serve("a", "127.0.0.1:0", commandtest.RecordingRule("hot", "custom.heat > 50", "before = 2, after = 60")+commandtest.RecordingRule("lost", "custom.heat > 50", `dir = "file/clips"`))
		b.Await(1, `cannot write clips.* rule=lost`)
		c := b.Client("")
		for at, heat := range []int{20, 30, 40, 45, 60, 70} {
			c.Send(`{"op":"publish","id":"p%d","robot":"oven","interface":"custom","time":%[1]d,"reading":{"heat":%d}}`, at, heat)
			c.Await(1, fmt.Sprintf(`"id":"p%d","ok":true`, at))
		}
		file := b.Clip(1) // the publisher stays, but falls silent
		r.Contains(r.CommandOutput("check", file), "4 messages of 1 robot, 2.000 to 5.000 s", "has 1.000 of 60 s after the event: the robot fell silent")
		r.Contains(r.CommandOutput("query", file, "custom.heat > 50", "--trigger", "rising", "--json"), `"time":4`)
		b.Shows("/metrics", `clips_lost_total\{rule="lost",reason="error"\} 1\n`, true)
		b.Await(1, `clip lost.* rule=lost`)
		if entries, err := os.ReadDir(filepath.Dir(file)); err != nil || len(entries) != 1 {
			t.Errorf("the folder has %v, %v; want one clip", entries, err)
		}
	})
}

func TestClipHasThePosesOfAnotherBroker(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		players, links := r.Players(), []string{r.Address(), r.Address()}
		const neighbour = "links = %q\n[registry]\nbroker = \"a\"\n[[neighbour]]\nid = %q\naddress = %q\n"
		const world, when = "world = \"cave\"\n", `distance_to("r1") < 100`
		r.Serve("b", r.Address(), fmt.Sprintf(neighbour, links[1], "a", links[0])+players[1]+world)
		a := r.Serve("a", r.Address(), fmt.Sprintf(neighbour, links[0], "b", links[1])+players[0]+world+commandtest.RecordingRule("near", when, "before = 0.2, after = 0.3"))
		file := a.Clip(1)
		c, _ := r.ReadClip(file)
		r.Contains(r.CommandOutput("query", file, when, "--robot", "r0", "--trigger", "every", "--json"), fmt.Sprintf(`"time":%g,`, c.Events[0]))
	})
}

//go:build unix

package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"callboard/bridge/rigtest"
	"callboard/player/iface"
	"callboard/player/run"
)

func recordingRule(name, when, record string) string {
	return fmt.Sprintf("[[rule]]\nname = %q\nwhen = %q\nrecord = { %s }\n", name, when, record)
}

// output runs a command that must succeed, and returns its stdout.
func (r *reloadRig) output(args ...string) string {
	r.Helper()
	code, stdout, stderr := runProgram(r.Context(), args...)
	if code != 0 {
		r.Fatalf("%q exited with %d: %s%s", args, code, stdout, stderr)
	}
	return stdout
}

func (r *reloadRig) contains(text string, parts ...string) {
	r.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			r.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

// readClip returns a clip's description, and a sorted line for each reading.
func (r *reloadRig) readClip(path string) (c *run.Clip, readings []string) {
	r.Helper()
	f, err := run.Open(path)
	r.must(err)
	defer f.Close()
	c, err = f.Clip()
	r.must(err)
	in, err := f.Reader(run.Options{Bodies: true})
	r.must(err)
	defer in.Close()
	for rec, err := in.Next(); err != io.EOF; rec, err = in.Next() {
		if r.must(err); rec.Kind == run.Data {
			readings = append(readings, fmt.Sprintf("%s %s %012.6f %x", rec.Robot, rec.Device.Addr, rec.Header.Timestamp, rec.Payload.(*iface.Raw).Body))
		}
	}
	slices.Sort(readings)
	return c, readings
}

// clip waits for the broker's n-th clip, and returns its path.
func (b *reloadable) clip(n int) string {
	b.Helper()
	return filepath.Join(b.dir, "clips", b.await(n, `clip written.* file=\S*clips/(\S+\.mcap)`))
}

func TestClipHasCommandsAndSurvivesReloadAndShutdown(t *testing.T) {
	r := newReloadRig(t)
	players := r.players()[0]
	b := r.serve("a", "127.0.0.1:0", players+recordingRule("moves", "position.speed > 0.05", "before = 600, after = 600"))
	drive := func(events int) {
		b.shows("/api/robots", `"state":"clear"`, true)
		r.output("send", "r0", "velocity", "0.1", "--broker", b.url)
		b.shows("/metrics", fmt.Sprintf(`rule_events_total\S+ %d\n`, events), true)
		r.output("send", "r0", "stop", "--broker", b.url)
	}
	drive(1)
	b.reload(players + recordingRule("moves", "position.speed > 0.05", "before = 600, after = 500"))
	first := b.clip(1)
	r.contains(r.output("check", first), "a clip of rule moves (position.speed > 0.05) on r0", "with 2 commands", "with its world: cave.plan.json",
		"of 600 s before the event: there were no earlier readings", "of 600 s after the event: the rules were reloaded")
	b.shows("/metrics", `clips_incomplete_total\{rule="moves"\} 1\n`, true)
	if b.metric("clips_memory_bytes") == 0 {
		t.Error("the buffer is not counted")
	}

	drive(2)
	r.must(b.process.Signal(syscall.SIGTERM))
	r.must(b.process.Wait())
	r.contains(r.output("check", b.clip(2)), "with 4 commands", "of 500 s after the event: the broker stopped")

	c, _ := r.readClip(first)
	_, view := r.start("view", first, "--listen", "127.0.0.1:0")
	page := &reloadable{reloadRig: r, url: view.await(1, `(?m)^(http\S+)\n`)}
	view.await(1, fmt.Sprintf("paused at %.3f s, where rule moves became true for r0", c.Events[0]))
	page.shows("/api/replay", `"playing":false`, true)
}

func TestClipsOfAPublishedRobotAndAnUnusableFolder(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		r.write("file", "")
		b := r.serve("a", "127.0.0.1:0", recordingRule("hot", "custom.heat > 50", "before = 2, after = 60")+recordingRule("lost", "custom.heat > 50", `dir = "file/clips"`))
		b.await(1, `cannot write clips.* rule=lost`)
		c := b.client("")
		for at, heat := range []int{20, 30, 40, 45, 60, 70} {
			c.send(`{"op":"publish","id":"p%d","robot":"oven","interface":"custom","time":%[1]d,"reading":{"heat":%d}}`, at, heat)
			c.await(1, fmt.Sprintf(`"id":"p%d","ok":true`, at))
		}
		file := b.clip(1) // the publisher stays, but falls silent
		r.contains(r.output("check", file), "4 messages of 1 robot, 2.000 to 5.000 s", "has 1.000 of 60 s after the event: the robot fell silent")
		r.contains(r.output("query", file, "custom.heat > 50", "--trigger", "rising", "--json"), `"time":4`)
		b.shows("/metrics", `clips_lost_total\{rule="lost",reason="error"\} 1\n`, true)
		b.await(1, `clip lost.* rule=lost`)
		if entries, err := os.ReadDir(filepath.Dir(file)); err != nil || len(entries) != 1 {
			t.Errorf("the folder has %v, %v; want one clip", entries, err)
		}
	})
}

func TestClipHasThePosesOfAnotherBroker(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		players, links := r.players(), []string{r.address(), r.address()}
		const neighbour = "links = %q\n[registry]\nbroker = \"a\"\n[[neighbour]]\nid = %q\naddress = %q\n"
		const world, when = "world = \"cave\"\n", `distance_to("r1") < 100`
		r.serve("b", r.address(), fmt.Sprintf(neighbour, links[1], "a", links[0])+players[1]+world)
		a := r.serve("a", r.address(), fmt.Sprintf(neighbour, links[0], "b", links[1])+players[0]+world+recordingRule("near", when, "before = 0.2, after = 0.3"))
		file := a.clip(1)
		c, _ := r.readClip(file)
		r.contains(r.output("query", file, when, "--robot", "r0", "--trigger", "every", "--json"), fmt.Sprintf(`"time":%g,`, c.Events[0]))
	})
}

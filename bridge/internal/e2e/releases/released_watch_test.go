//go:build linux

package releases

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"callboard/internal/testing/rig"
	"callboard/internal/testing/systemtest"
)

// TestReleasedWatchSessions resumes the file of a release's watch --resume. That watch
// printed notifications 1 and 2, and the broker's store has 3 and 4.
func TestReleasedWatchSessions(t *testing.T) {
	binary := systemtest.Callboard(t)
	eachArchive(t, "watch", 1, func(t *testing.T, d *deployment) {
		d.start("", func(file string) { rig.Of(t).Serve(file) })
		d.publishHeat(45)
		var stderr strings.Builder
		watch := d.resumingWatch(binary, 3)
		watch.Stderr = &stderr
		out, err := watch.Output()
		if err != nil || strings.Contains(stderr.String(), "missing") {
			t.Fatalf("watch: %v\n%s%s", err, out, &stderr)
		}
		var got []string
		for line := range strings.Lines(string(out)) {
			var notification struct {
				Seq           int
				Subscriptions []struct{ Values wireObject }
			}
			d.must(json.Unmarshal([]byte(line), &notification))
			for _, s := range notification.Subscriptions {
				got = append(got, fmt.Sprintf("%d: %v", notification.Seq, s.Values["heat"]))
			}
		}
		if want := []string{"3: 43", "4: 44", "5: 45"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q, in:\n%s", got, want, out)
		}
	})
}

// TestWriteReleasedWatchSessions generates the data that TestReleasedWatchSessions reads.
func TestWriteReleasedWatchSessions(t *testing.T) {
	writeArchives(t, "watch", []string{"stopped"}, func(d *deployment) {
		stop := d.startRelease("")
		d.publishHeat(0) // the robot exists, and does not match yet
		watch := d.resumingWatch(*releaseBinary, 2)
		watch.Stderr = d.t.Output()
		d.must(watch.Start())
		d.until("watch has subscribed", func() bool {
			saved, err := os.ReadFile(filepath.Join(d.dir, "watch.session"))
			return err == nil && strings.Contains(string(saved), "custom.heat")
		})
		d.publishHeat(41, 42, 43, 44)
		d.must(watch.Wait())
		stop(syscall.SIGTERM)
		d.must(os.RemoveAll(filepath.Join(d.dir, ".watch.session.lock")))
	})
}

// resumingWatch returns a watch that prints count notifications, and keeps its session in d.dir.
func (d *deployment) resumingWatch(binary string, count int) *exec.Cmd {
	return exec.CommandContext(d.ctx, binary, "watch", "custom.heat > 0", "--robot", "oven", "--select", "heat=custom.heat",
		"--resume", filepath.Join(d.dir, "watch.session"), "--broker", "ws://"+d.address+"/ws", "--json", "--count", fmt.Sprint(count))
}

func (d *deployment) publishHeat(values ...int) {
	c := d.hello(wireObject{})
	for _, heat := range values {
		c.send("publish", wireObject{"id": fmt.Sprint(heat), "robot": "oven", "interface": "custom", "reading": wireObject{"heat": heat}})
		if m := c.next("reply"); m["ok"] != true {
			d.t.Fatalf("publishing %d: %v", heat, m)
		}
	}
}

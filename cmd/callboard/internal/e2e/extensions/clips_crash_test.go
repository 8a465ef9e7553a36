//go:build unix

package main

import (
	"path/filepath"
	"syscall"
	"testing"
)

func TestClipLostByAKillIsReportedOnce(t *testing.T) {
	r := newReloadRig(t)
	tables := r.players()[0] + recordingRule("open", "laser.min > 0", "after = 600")
	isPending := func() bool {
		lists, err := filepath.Glob(filepath.Join(r.dir, "*", "pending-clips.json"))
		r.must(err)
		return len(lists) > 0
	}
	end := func(b *reloadable, signal syscall.Signal) {
		r.must(b.process.Signal(signal))
		_ = b.process.Wait() // a kill is an error
	}
	for _, afterKill := range []string{tables, ""} { // the rule may be gone
		b := r.serve("a", "127.0.0.1:0", tables)
		until(t, "the clip is pending", isPending)
		end(b, syscall.SIGKILL)
		b.lacks("clip lost")

		b = r.serve("a", "127.0.0.1:0", afterKill)
		b.await(1, `clip lost.* rule=open robot=r0 event=20`)
		b.shows("/metrics", `clips_lost_total\{rule="open",reason="crash"\} 1\n`, true)
		if afterKill != "" {
			b.shows("/metrics", `rule_events_total\S+ 1\n`, true)
		}
		end(b, syscall.SIGTERM)
		if isPending() {
			t.Fatal("a clip is pending after a clean shutdown")
		}
	}
}

//go:build unix

package extensions

import (
	"path/filepath"
	"syscall"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

func TestClipLostByAKillIsReportedOnce(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	tables := r.Players()[0] + commandtest.RecordingRule("open", "laser.min > 0", "after = 600")
	isPending := func() bool {
		lists, err := filepath.Glob(filepath.Join(r.Dir, "*", "pending-clips.json"))
		r.Must(err)
		return len(lists) > 0
	}
	end := func(b *commandtest.Reloadable, signal syscall.Signal) {
		r.Must(b.Process.Signal(signal))
		_ = b.Process.Wait() // a kill is an error
	}
	for _, afterKill := range []string{tables, ""} { // the rule may be gone
		b := r.Serve("a", "127.0.0.1:0", tables)
		commandtest.Until(t, "the clip is pending", isPending)
		end(b, syscall.SIGKILL)
		b.Lacks("clip lost")

		b = r.Serve("a", "127.0.0.1:0", afterKill)
		b.Await(1, `clip lost.* rule=open robot=r0 event=20`)
		b.Shows("/metrics", `clips_lost_total\{rule="open",reason="crash"\} 1\n`, true)
		if afterKill != "" {
			b.Shows("/metrics", `rule_events_total\S+ 1\n`, true)
		}
		end(b, syscall.SIGTERM)
		if isPending() {
			t.Fatal("a clip is pending after a clean shutdown")
		}
	}
}

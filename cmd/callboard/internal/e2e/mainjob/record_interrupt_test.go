//go:build unix

package mainjob

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func TestRecordMarksItsEndIfTheBrokerIsDown(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		b := &execRig{Reloadable: r.Serve("b", r.Address(), r.Players()[0])}
		b.Shows("/api/robots", `"state":"up"`, true)
		output := filepath.Join(t.TempDir(), "run.mcap")
		b.watch, b.out = r.Start("record", "-o", output, "--broker", b.URL)
		time.Sleep(2 * time.Second)
		b.Signal(syscall.SIGTERM)
		time.Sleep(3 * time.Second)
		r.Must(b.watch.Signal(os.Interrupt))
		interruptedAt := time.Now()
		b.out.Await(1, "waiting for the last readings")
		b.exits(1)
		if took := time.Since(interruptedAt); took > 11*time.Second {
			t.Errorf("record exited after %v", took)
		}
		const loss = "the last 3 s of r0 are missing"
		b.out.Await(1, loss)
		r.Contains(r.Succeed("check", output), loss)
		r.Contains(string(r.Finish("query", output, "--never", "position.x > 1000")), "incomplete: "+loss)
	})
}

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

// A process has 5 s after Ctrl-C, and a broker that is down must not use them up.
func TestRecordClosesItsFileBeforeItAwaitsTheBroker(t *testing.T) {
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
		b.out.Await(1, `run\.mcap`)
		if took := time.Since(interruptedAt); took > time.Second {
			t.Errorf("the file was closed after %v", took)
		}
		b.exits(0)
		if took := time.Since(interruptedAt); took > 4*time.Second {
			t.Errorf("record exited after %v", took)
		}
		b.out.Await(1, "may lack")
	})
}

package heaptune

import (
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"testing"
)

func TestSoftLimit(t *testing.T) {
	limit := softLimit{configured: 100 << 20}
	for _, c := range []struct{ live, overhead, want int64 }{ // MiB
		{10, 10, 100}, {64, 20, 100}, {40, 60, 116}, {200, 30, 280},
	} {
		if got := limit.limitFor(c.live<<20, c.overhead<<20); got != c.want<<20 {
			t.Errorf("%d MiB live and %d of overhead: the limit is %d MiB, expected %d", c.live, c.overhead, got>>20, c.want)
		}
	}
}

// TuneCollector cannot be undone, so the test runs in a process of its own.
func TestCollectorPausesAboveTheLimit(t *testing.T) {
	const childVariable = "HEAPTUNE_TEST_CHILD"
	if os.Getenv(childVariable) == "" {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), childVariable+"=1", "GOMEMLIMIT=", "GOGC=100")
		if output, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		return
	}
	live := make([]byte, 64<<20)
	debug.FreeOSMemory() // free pages above the limit lower the goal until they are released
	TuneCollector(16 << 20)
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	if room := int64(stats.NextGC) - int64(stats.HeapAlloc); room < minGrowth/2 {
		t.Errorf("the next collection is due after %d bytes", room)
	}
	runtime.KeepAlive(live)
}

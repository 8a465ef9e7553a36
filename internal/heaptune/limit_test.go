package heaptune

import (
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

var garbage []byte

func TestCollectorPausesAboveTheLimit(t *testing.T) {
	live := make([]byte, 64<<20)
	runtime.GC()
	limit := softLimit{configured: 16 << 20}
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(limit.limitFor(readMemory())))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range 512 {
		garbage = make([]byte, 64<<10)
	}
	runtime.ReadMemStats(&after)
	if cycles := after.NumGC - before.NumGC; cycles > 8 {
		t.Errorf("%d MiB of garbage took %d collections", 512*len(garbage)>>20, cycles)
	}
	runtime.KeepAlive(live)
}

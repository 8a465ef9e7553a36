package stage

import (
	"context"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// A Stage reads the clock at any moment between its start and the evidence that it has.
func TestNoTwoStartsShareASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate := newSeedGate()
		owners := map[int64]int{} // guarded by the gate
		var starts sync.WaitGroup
		for run := range 20 {
			starts.Go(func() {
				seeded, err := gate.enter(context.Background())
				if err != nil {
					t.Error(err)
					return
				}
				defer seeded()
				first := time.Now().Add(-clockSlack / 2).Unix()
				<-time.After(time.Duration(run) * 130 * time.Millisecond)
				for second := first; second <= time.Now().Unix(); second++ {
					if other, isTaken := owners[second]; isTaken {
						t.Errorf("runs %d and %d may share a seed", other, run)
					}
					owners[second] = run
				}
			})
		}
		starts.Wait()
	})
}

func TestDisplayWithoutXvfb(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	t.Setenv("DISPLAY", ":5")
	if d := findDisplay(); !d.exists || d.isVirtual() {
		t.Errorf("with DISPLAY: %+v", d)
	}
	t.Setenv("DISPLAY", "")
	hasOwnWindows := runtime.GOOS == "darwin" || runtime.GOOS == "windows"
	if d := findDisplay(); d.exists != hasOwnWindows {
		t.Errorf("without DISPLAY: %+v", d)
	}
}

func TestSpeedWarnings(t *testing.T) {
	for _, c := range []struct {
		took, simulated, handled time.Duration
		want                     string
	}{
		{31 * time.Second, 30 * time.Second, 30 * time.Second, ""},
		{40 * time.Second, 30 * time.Second, 30 * time.Second, "Stage ran at 75 % of real speed"},
		{10 * time.Second, 30 * time.Second, 30 * time.Second, "Stage ran at 300 % of real speed"},
		{30 * time.Second, 30 * time.Second, 28 * time.Second, "fell up to 2.0 s behind Stage"},
	} {
		var s speed
		s.step(s.began.Add(c.took), c.simulated, c.handled)
		got := strings.Join(s.warnings(), "\n")
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

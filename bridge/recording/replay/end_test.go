package replay

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

// TestClockAfterTheEnd checks the clock by which a broker decides that a robot is silent.
func TestClockAfterTheEnd(t *testing.T) {
	for pausesAtEnd, want := range map[bool]float64{false: 80, true: 20} {
		synctest.Test(t, func(t *testing.T) {
			port := &Port{}
			port.setClock(20)
			r := &Replay{cfg: Config{PausesAtEnd: pausesAtEnd}, log: slog.New(slog.DiscardHandler), ports: []*Port{port}, state: state{opened: 1}}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			(&pass{ctx: ctx, replay: r}).rest()
			if got := port.Clock(); got != want {
				t.Errorf("PausesAtEnd %v: a minute after the end, the clock shows %v s, want %v", pausesAtEnd, got, want)
			}
		})
	}
}
